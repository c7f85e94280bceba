"""Draws figures as an SVG image, with a panel of bars for each."""
import html
import statistics
from collections.abc import Mapping, Sequence

from core.results import BELFRY, short
from core.targets import is_rate

Systems = Mapping[str, Sequence[float]]
PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, LINE, COLUMNS = 440, 120, 230, 20, 2


def panel(figure: str, systems: Systems) -> str:
    """A bar for each median, and a line over each range."""
    scale = BAR_WIDTH / (max(value for values in systems.values() for value in values) or 1)
    shapes = [f'<text y="11">{html.escape(figure)}{"" if is_rate(figure) else " (less is better)"}</text>']
    for i, (system, values) in enumerate(systems.items(), 1):
        low, median, high = scale * min(values), statistics.median(values), scale * max(values)
        colour = "#3b6fd4" if system == BELFRY else "#b0b4bc"
        shapes.append(f'<g transform="translate({LABEL_WIDTH} {LINE * i})" font-weight="normal">'
                      f'<text x="-{LABEL_WIDTH}" y="11">{html.escape(system)}</text>'
                      f'<rect width="{scale * median:.1f}" height="14" fill="{colour}"/>'
                      f'<path d="M{low:.1f} 7H{high:.1f}" stroke="black"/>'
                      f'<text x="{high + 5:.1f}" y="11">{short(median)}</text></g>')
    return "".join(shapes)


def svg(figures: Mapping[str, Systems]) -> str:
    height = LINE * (2 + max(map(len, figures.values()), default=0))
    panels = (f'<g transform="translate({10 + i % COLUMNS * PANEL_WIDTH} {10 + i // COLUMNS * height})">'
              f"{panel(*figure)}</g>\n" for i, figure in enumerate(figures.items()))
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{COLUMNS * PANEL_WIDTH}" '
            f'height="{-(-len(figures) // COLUMNS) * height}" font-family="sans-serif" font-size="12" '
            f'font-weight="bold"><rect width="100%" height="100%" fill="white"/>\n{"".join(panels)}</svg>\n')
