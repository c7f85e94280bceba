"""libical's reading of a recurring VTODO, as an oracle."""
import ctypes


class Time(ctypes.Structure):
    _fields_ = [("parts", ctypes.c_int * 8), ("zone", ctypes.c_void_p)]


Callback = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.POINTER(ctypes.c_int64), ctypes.c_void_p)


def starts(todo: str, since: str, until: str) -> list[int]:
    """When its occurrences start, in Unix seconds."""
    library, found = ctypes.CDLL("libical.so.3"), set()
    library.icalparser_parse_string.restype = ctypes.c_void_p
    library.icaltime_from_string.restype = Time
    component = ctypes.c_void_p(library.icalparser_parse_string(todo.encode()))
    bounds = [library.icaltime_from_string(text.encode()) for text in (since, until)]
    library.icalcomponent_foreach_recurrence(component, *bounds, Callback(lambda _, span, __: found.add(span[0])), None)
    library.icalcomponent_free(component)
    return sorted(found)
