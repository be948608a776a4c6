"""The application's locale does not change how krc reads properties."""

import locale
import shutil
import subprocess

import krc
import pytest


@pytest.fixture
def decimal_comma(tmp_path, monkeypatch):
    """Builds a locale that defines only numbers, so that no package of locales is needed."""
    characters = "".join(f"<U{code:04X}> \\x{code:02x}\n" for code in range(128))
    (tmp_path / "map").write_text(f"<code_set_name> ASCII\nCHARMAP\n{characters}END CHARMAP\n")
    source = b'LC_NUMERIC\ndecimal_point ","\nthousands_sep ""\ngrouping -1\nEND LC_NUMERIC\n'
    command = "localedef", "-c", "-f", tmp_path / "map", tmp_path / "comma"
    subprocess.run(command, input=source, check=False)  # it warns of the missing categories
    monkeypatch.setenv("LOCPATH", str(tmp_path))
    locale.setlocale(locale.LC_NUMERIC, "comma")
    yield
    locale.setlocale(locale.LC_NUMERIC, "C")


@pytest.mark.skipif(not shutil.which("localedef"), reason="needs glibc's localedef")
def test_a_duration_has_a_decimal_point(decimal_comma, source):
    assert locale.str(0.5) == "0,5"
    krc.Consumer(source | {"auto.offset.reset": "by_duration:PT0.5S"}).close()
    with pytest.raises(krc.Error, match="ISO 8601"):
        krc.Consumer(source | {"auto.offset.reset": "by_duration:PT0,5S"})
