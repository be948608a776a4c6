"""The page of results."""
import re

sections: list[str] = []


def say(text: str, is_first: bool = False) -> None:
    print(text, flush=True)
    sections.insert(0 if is_first else len(sections), text)


def page() -> str:
    title = "# krc beside other clients\n\nMade by `make bench`.\n"
    return re.sub("\n+## ", "\n\n## ", "\n".join([title, *sections])).rstrip() + "\n"
