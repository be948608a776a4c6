"""The page of results: headline ratios, then the sections."""
import statistics

from measure import Runs, table
from readers import KRC, PEERS

FIGURES = {"CPU s": "cpu", "wall s": "wall", "peak MB": "peak"}
headlines: list[list[str]] = []
sections: list[str] = []


def say(text: str) -> None:
    print(text, flush=True)
    sections.append(text)


def headline(what: str, figure: str, taken: dict[str, Runs]) -> None:
    """krc beside the best of the other clients, at their defaults."""
    medians = {name: statistics.median(getattr(runs, FIGURES[figure]))
               for name, runs in taken.items()}
    peers = [name for name in PEERS if name in medians]
    if peers:
        best = min(peers, key=medians.__getitem__)
        headlines.append([what, figure, f"{medians[KRC]:.3g}", f"{medians[best]:.3g}", best,
                          f"{medians[best] / medians[KRC]:.1f}"])


def page() -> str:
    head = ["reading", "median of", "krc", "best other", "which is", "× krc"]
    title = "# krc beside other clients\n\nMade by `make bench`. All clients at their defaults:\n"
    return "\n".join([title, table(head, headlines), *sections]).rstrip() + "\n"
