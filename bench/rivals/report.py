"""The figures of a run: as tables in Markdown, and as a page with plots."""
import collections
import html
import math
import statistics

from rivals.aims import AIMS, nearness, seen
from rivals.ratios import ratio_rows


def short(value):
    return "{:,.0f}".format(value) if value >= 100 else "%.3g" % value


class Report:
    def __init__(self, heading):
        self.heading, self.failures = heading, []
        self.figures = collections.defaultdict(dict)  # {what: {kind: [a figure for each time that it was measured]}}

    def note(self, what, kind, value):
        if not math.isnan(value):
            self.figures[what].setdefault(kind, []).append(value)

    def median(self, what, kind):
        values = self.figures.get(what, {}).get(kind)
        return values and statistics.median(values)

    def cell(self, what, kind):
        values = self.figures[what][kind]
        return short(self.median(what, kind)) + (" (%s to %s)" % (short(min(values)), short(max(values))) if min(values) < max(values) else "")

    def aims(self):
        """The rows of the table of aims, and the sentence below it."""
        rows, near = [("aim", "figure", "seen", "wanted", "of the aim")], []
        for aim, parts in AIMS.items():
            shares = []
            for part in parts:
                figure = seen(part, self.median)
                shares.append(figure and nearness(part, figure))
                rows.append((aim if part is parts[0] else "", part.what + (" / " + part.over if part.over else ""), short(figure) if figure else "not measured",
                             "%s %s" % (part.sense, short(part.wanted)), "" if not figure else "met" if shares[-1] >= 1 else "%.2f" % shares[-1]))
            if all(shares):
                near.append(min(shares))
        return rows, "Of %d aims %d are met, %d are below 0.7 of the aim, and %d were not measured whole." % (
            len(AIMS), sum(n >= 1 for n in near), sum(n < 0.7 for n in near), len(AIMS) - len(near))

    def text(self):
        def table(rows):
            return "\n".join("| %s |" % " | ".join(row) for row in [rows[0], ["---"] * len(rows[0]), *rows[1:]])
        figures = [("figure: median (least to most)", "belfry", "rivals")] + [
            (what, self.cell(what, "belfry") if "belfry" in kinds else "", "; ".join("%s %s" % (kind, self.cell(what, kind)) for kind in kinds if kind != "belfry"))
            for what, kinds in self.figures.items()]
        aims, sentence = self.aims()
        return "\n\n".join([self.heading, table(figures), table(aims), sentence, table(ratio_rows(self.median)), *("FAILED " + why for why in self.failures)]) + "\n"

    def plots(self):
        """{title: [(label, figures)]}: a bar for each kind, or for each point of a curve."""
        plots = collections.defaultdict(list)
        for what, kinds in self.figures.items():
            title, _, point = what.partition(" @ ")
            plots[title] += [(short(int(point)) if point else kind, values) for kind, values in kinds.items()]
        return {title: bars for title, bars in plots.items() if len(bars) > 1}

    def page(self):
        aims, sentence = self.aims()
        rows = "".join("<tr>%s</tr>" % "".join("<%s>%s" % ("th" if row is aims[0] else "td", html.escape(cell)) for cell in row) for row in aims)
        plots = "".join("<figure><figcaption>%s</figcaption>%s</figure>" % (html.escape(title), plot(bars)) for title, bars in self.plots().items())
        failures = "".join("<pre>FAILED %s</pre>" % html.escape(why) for why in self.failures)
        return PAGE % (html.escape(self.heading), rows, sentence, failures, plots)


PAGE = """<!doctype html><html lang="en"><meta charset="utf-8"><title>belfry beside its rivals</title>
<style>body{font:15px system-ui;max-width:1150px;margin:2em auto}td,th{text-align:left;padding:1px 12px 1px 0}
figure{display:inline-block;vertical-align:top;margin:12px 8px}figcaption{font-weight:600}text{font-size:12px}</style>
<h1>belfry beside its rivals</h1><p>%s<table>%s</table><p>%s</p>%s<p>A bar is the median, a line goes from the least to the most.</p>%s</html>
"""


def plot(bars):
    scale = 200 / (max(max(values) for _, values in bars) or 1)
    shapes = []
    for n, (label, values) in enumerate(bars):
        y, median = 20 * n + 4, statistics.median(values)
        colour = "#3b6fd4" if label == "belfry" or label[0].isdigit() else "#b0b4bc"
        shapes.append('<text y="%d">%s</text><rect x="80" y="%d" width="%.1f" height="14" fill="%s"/><path d="M%.1f %d H%.1f" stroke="black"/><text x="%.1f" y="%d">%s</text>' % (
            y + 11, label, y, median * scale, colour, 80 + min(values) * scale, y + 7, 80 + max(values) * scale, 85 + max(values) * scale, y + 11, short(median)))
    return '<svg width="360" height="%d">%s</svg>' % (20 * len(bars) + 4, "".join(shapes))
