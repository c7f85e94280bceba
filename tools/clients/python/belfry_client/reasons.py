"""Turns an error into a text that others may read: with its causes and its place, and without credentials."""
import re
import traceback
from collections.abc import Iterable
from pathlib import PurePath

REASON_BYTES, ERRORS_MAX, SEPARATOR, SECRET_LENGTH_MIN = 1024, 8, "; caused by ", 8
FRAMES_MAX, FRAMES_MARK = 5, "; at "
OWN_FOLDER = PurePath(__file__).parent
NAME = "(?:password|secret|token|api[_-]?key|authorization)"
CREDENTIALS = [re.compile(pattern) for pattern in (
    r"(\b(?:Bearer|Basic) )(?![a-z]+\.?(?:[\s,:]|$))[\w.~+/=-]{8,}",
    r"(://)[^/\s]+(?=@)",
    rf"(?i)({NAME}=)[^&\s]+",
    rf"""(?i)({NAME}["']: ?["'])[^"']+""")]


def redacted(text: str, secrets: Iterable[str | None] = ()) -> str:
    for secret in secrets:
        if secret and len(secret) >= SECRET_LENGTH_MIN:
            text = text.replace(secret, "***")
    for pattern in CREDENTIALS:
        text = pattern.sub(r"\1***", text)
    return text


def text_of(error: BaseException) -> str:
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:
        return type(error).__name__


def chain_of(error: BaseException) -> list[BaseException]:
    """The error, its causes, and the members of an exception group."""
    chain = [error]
    for link in chain:
        cause = link.__cause__ if link.__suppress_context__ else link.__context__
        for inner in (cause, *(link.exceptions if isinstance(link, BaseExceptionGroup) else ())):
            if inner is not None and len(chain) < ERRORS_MAX and not any(inner is known for known in chain):
                chain.append(inner)
    return chain


def frames_of(error: BaseException) -> str:
    """The innermost frames, and the outermost, which is the handler's. Those of this client are left out."""
    places = ((frame.f_code.co_name, PurePath(frame.f_code.co_filename), line)
              for frame, line in traceback.walk_tb(error.__traceback__))
    frames = [f"{name} ({'/'.join(file.parts[-2:])}:{line})"
              for name, file, line in places if file.parent != OWN_FOLDER]
    frames.reverse()
    del frames[FRAMES_MAX - 1:-1]
    return ", ".join(frames)


def reason_of(error: BaseException, secrets: list[str | None]) -> str:
    """The `reason` of a failed job. Long texts are cut, so that each cause and the frames keep their share."""
    chain = chain_of(error)
    texts = [text_of(error), *(SEPARATOR + text_of(link) for link in chain[1:])]
    if frames := next(filter(None, map(frames_of, chain)), None):
        texts.append(FRAMES_MARK + frames)
    parts = [redacted(text, secrets).replace("\0", " ").encode(errors="replace") for text in texts]
    room = REASON_BYTES
    for done, at in enumerate(sorted(range(len(parts)), key=lambda at: len(parts[at]))):
        parts[at] = parts[at][:room // (len(parts) - done)]
        room -= len(parts[at])
    return "".join(part.decode(errors="ignore") for part in parts)
