"""Programs written against the last release keep working. As a script, this prints the record of a release."""

import inspect
from pathlib import Path

import tidemark


def lines_of(name, value):
    yield name
    if inspect.isfunction(value):
        parameters = inspect.signature(value).parameters.values()
        yield f"{name} demands {[p.name for p in parameters if p.default is p.empty]}"
        for index, p in enumerate(parameters):
            yield f"{name} takes {p.name}" + ("" if p.kind is p.KEYWORD_ONLY else f" at {index}")


def surface():
    for name in tidemark.__all__:
        kind = getattr(tidemark, name)
        yield name
        for parent in kind.__mro__:
            if parent is not kind and parent is not object and not parent.__name__.startswith("_"):
                yield f"{name} is {parent.__name__}"
            if parent.__module__.startswith("tidemark"):
                for member in [*vars(parent), *inspect.get_annotations(parent)]:
                    if member == "__init__" or not member.startswith("_"):
                        yield from lines_of(f"{name}.{member}", getattr(kind, member, None))


def test_nothing_that_the_last_release_offered_is_changed_or_gone():
    [record] = (Path(__file__).parents[2] / "resources/releases").glob("*/python.txt")
    offered = set(record.read_text().splitlines())
    assert offered
    assert offered - set(surface()) == set()


if __name__ == "__main__":
    print(*sorted(set(surface())), sep="\n")
