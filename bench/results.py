"""The page of results."""
sections: list[str] = []


def say(text: str, is_first: bool = False) -> None:
    print(text, flush=True)
    sections.insert(0 if is_first else len(sections), text)


def page() -> str:
    title = "# krc beside other clients\n\nMade by `make bench`.\n"
    return "\n".join([title, *sections]).rstrip() + "\n"
