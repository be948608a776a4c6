"""How commit_async() calls the commit() of a subclass, which may flush a buffer there.

Such a method need not look like Consumer.commit: it may have other parameters, or be built on
commit_async().  Consumer's own commit then does what is left to do.
"""

import inspect
from collections.abc import Callable


def accepts(function: Callable[..., object], *arguments: object) -> bool:
    try:
        inspect.signature(function).bind(*arguments)
    except TypeError:
        return False
    except ValueError:  # some functions in C have no signature
        pass
    return True


def uses_commit_async(function: Callable[..., object]) -> bool:
    code = getattr(inspect.unwrap(function), "__code__", None)
    return code is not None and "commit_async" in code.co_names


def commit_through(
    override: Callable[..., object], done: object, own_commit: Callable[[], None]
) -> None:
    """Runs in a thread without an event loop."""
    arguments = (done,) if accepts(override, done) else ()
    if not accepts(override, *arguments):
        return own_commit()
    try:
        result = override(*arguments)
    except RuntimeError as error:
        if not ("event loop" in str(error) and uses_commit_async(override)):
            raise
        return own_commit()  # the method only wanted to start commit_async() as a task
    if inspect.iscoroutine(result):
        result.close()
        own_commit()
    elif done is not None and not arguments:
        own_commit()
