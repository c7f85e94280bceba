"""Maps the ids, tokens, receipts and cursors of the release to those of the candidate.

Each node draws its own. Two values that first appear at the same place of two responses become a pair, and later
requests are translated. An id has only one partner, so a response with another record's id is still a difference.
"""
import hashlib
import re
from typing import Any

from explorer.comparison.formats import have_same_format

# A UUID, or a facade's hexadecimal or decimal id. Each begins with its time, which is that of the simulation.
# The tasks facade also generates usernames.
ID = re.compile(r"(01b[0-9a-f]{5}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|01b[0-9a-f]{21}|80\d{13}|user-[0-9a-f]{24})",
                re.I)
WORD = re.compile(r"[\w-]{16,}", re.ASCII)
# The places of values that are opaque to a program, and those of texts that contain such a value as a word.
OPAQUE = re.compile(r"""(token|jwt|secret|password|cursor|receipt|handle|etag|(access|public)_key(_id)?
    |recovery_codes\[\]|keys\[\]\.x)$""", re.I | re.X)
PARTLY_OPAQUE = re.compile(r"headers\.set-cookie|body\.(id|key|address|url|uri|payload)")
RANDOM_WORD = re.compile(r".*[A-Z]")  # not an id
# It begins with a partition's number or an id. Any other `code` is that of an error.
INVITATION_CODE = re.compile(r"AA[\w-]{22}|Ab[\w-]{41}", re.ASCII)
BEEP_NONCE = re.compile(r"[\w-]*\.[\w-]{16}", re.ASCII)  # too short to be sure of a capital
POSITIONS = ("cursor", "NextToken", "receipt", "Handle")
OPAQUE_CHARACTERS_MIN = 6  # a shorter value could also be an ordinary text of a request


def _md5(text: str) -> str:
    return hashlib.md5(text.encode(errors="surrogatepass")).hexdigest()


def _are_opaque(place: str, old: str, new: str) -> bool:
    if place == "body.code":
        return all(map(INVITATION_CODE.fullmatch, (old, new)))
    if place.endswith(".nonce"):
        return all(map(BEEP_NONCE.fullmatch, (old, new)))
    if " " in old:  # a message, as in errors.password
        return False
    return bool(OPAQUE.search(place)) and min(len(old), len(new)) >= OPAQUE_CHARACTERS_MIN


def _start(position: str) -> str:
    """What an edit leaves of it. A number is also valid with leading zeros."""
    return position.lstrip("0")[:OPAQUE_CHARACTERS_MIN].lower()


class Aliases:
    def __init__(self) -> None:
        self.ids: dict[str, str] = {}
        self.candidate_ids: set[str] = set()
        self.words: dict[str, str] = {}
        self.positions: dict[str, None] = {}  # the release's cursors and receipts, in the order of their arrival
        self.position_starts: set[str] = set()  # of those that have a partner
        self.unpaired: set[str] = set()  # those that came in response to an edited one, or with a shifted page
        self.last_etags: dict[str, str] = {}  # the pair of the last request, if that was a read

    def reset(self) -> None:
        """The candidate now has the release's data, and so its values."""
        self.ids = {known: known for known in self.ids}
        self.candidate_ids = set(self.ids)
        self.words.clear()
        self.unpaired.clear()
        self.position_starts.clear()
        self.last_etags.clear()

    def translate(self, value: Any) -> Any:
        """Returns what the candidate must get in place of this part of a request."""
        if isinstance(value, dict):
            return {self.translate(name): self.translate(member) for name, member in value.items()}
        if isinstance(value, list):
            return [self.translate(item) for item in value]
        if isinstance(value, int) and str(value) in self.ids:
            return int(self.ids[str(value)])
        if not isinstance(value, str):
            return value
        text = self.words.get(value) or ID.sub(self._translate_id, WORD.sub(self._translate_word, value))
        if text != value:
            self.words[_md5(value)] = _md5(text)  # SQS responds with the digest of a body
        return text

    def _translate_word(self, found: re.Match[str]) -> str:
        if found[0].isupper() and found[0].lower() in self.words:  # a recovery code works in capitals too
            return self.words[found[0].lower()].upper()
        return self.words.get(found[0], found[0])

    def _translate_id(self, found: re.Match[str]) -> str:
        partner = self.ids.get(found[0].lower(), found[0])
        return partner.upper() if found[0].isupper() else partner

    def is_edited_position(self, text: str) -> bool:
        """A mutated cursor or receipt has no partner, but may still be valid at the release."""
        if text in self.positions or text in self.words or text in self.unpaired:
            return text in self.unpaired
        return _start(text) in self.position_starts

    def match(self, place: str, old: str, new: str) -> bool:
        """Whether the texts are equal but for ids and opaque values, which it learns."""
        if place.endswith(POSITIONS):
            self.positions[old] = None
        if old == new or self._match_ids(old, new) or self.translate(old) == new:
            return True
        is_opaque = _are_opaque(place, old, new) and have_same_format(old, new)
        if is_opaque:
            self.words[old] = new
            if old in self.positions:
                self.position_starts.add(_start(old))
        if is_opaque or PARTLY_OPAQUE.fullmatch(place):
            self.words.update(pair for pair in zip(WORD.findall(old), WORD.findall(new))
                              if all(map(RANDOM_WORD.match, pair)) and (is_opaque or have_same_format(*pair)))
        return is_opaque or self._match_ids(WORD.sub(self._translate_word, old), new)

    def _match_ids(self, old: str, new: str) -> bool:
        olds, news = ID.split(old), ID.split(new)
        return olds[::2] == news[::2] and all(map(self._pair_ids, olds[1::2], news[1::2]))

    def _pair_ids(self, old: str, new: str) -> bool:
        if old not in self.ids and new not in self.candidate_ids and len(old) == len(new):
            self.ids[old] = new
            self.candidate_ids.add(new)
        return old == new or self.ids.get(old) == new
