"""krc watch and krc report with a real broker, whose offsets Kafka's own clients move."""
import signal
import sys
import tempfile

from common import check, differ, krc
from kafka import Broker, Helper

sys.path.append("tests/cli/views")
from looking import Page, Terminal  # noqa: E402


def check_live(terminal, helper):
    for command, pattern in (
            ("create t 1", "^- +t-0 +empty"),
            ("send t 0 0 1000 8", "^- +t-0 +─+ +- +0 +[1-9]"),
            ("commit g t 0 100", "^g +t-0 +━+■+ +900 +0 +0 +0 +(behind|stalled)"),
            ("commit g t 0 950", r"^g +t-0 +━+■+ +50 +0 +0 +[1-9]\S* +\d+ m?s$"),
            ("open t 0 7", "^g +t-0 +━+■+□+ +50 +7 "),
            ("trim t 0 960", "^g +t-0 +■+□+ +40 +7 .* lost"),
            ("create brief 2", "^- +brief-1"),
            ("delete brief", r"UTC\n\[1 partition\]")):
        helper(*command.split())
        terminal.expect(pattern)
        check(f"watch after {command}", None)


def check_page(broker):
    page = Page(krc("report", "-b", broker.bootstrap, "--html", "-"))
    check("the page's partitions",
          differ(["t-0 g 960 950 1,000 1,007 40 7 lost"], page.rows("partitions")))
    text = page.text("transactions")
    check("the page's transaction", None if "t-0 open-t-0 open since 2" in text else text)


def check_suspended(terminal, broker):
    broker.node.process.send_signal(signal.SIGSTOP)
    terminal.expect("STALE")
    terminal.press("Tab")
    terminal.expect(r"STALE.*\n.*\[1 group\]")
    broker.node.process.send_signal(signal.SIGCONT)
    terminal.expect("UTC")
    terminal.press("q")
    terminal.expect("status 0")


def check_views():
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper, Terminal(folder) as terminal:
        terminal.watch(f"-b {broker.bootstrap} --interval-ms 200 --timeout-ms 30000")
        terminal.expect("nothing to show")
        check_live(terminal, helper)
        check_page(broker)
        check_suspended(terminal, broker)
