"""Draws goodput and latency against offered load as SVG, with a row for each cluster size."""
import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

import scale.plot

COLORS = scale.plot.COLORS
PANEL_WIDTH, PANEL_HEIGHT, LEGEND_WIDTH = 400, 290, 140
LEFT, RIGHT, TOP, BOTTOM = 56, 380, 44, 240


class Point(NamedTuple):
    offered: float  # this and goodput are multiples of the capacity
    goodput: float
    p99_ms: float  # NaN: no request succeeded


Curves = Mapping[str, Sequence[Point]]


def panel(title: str, curves: Curves, colors: Mapping[str, str], value: Callable[[Point], float],
          step: int) -> Iterator[str]:
    lines = {name: sorted((point.offered, value(point)) for point in curve if not math.isnan(value(point)))
             for name, curve in curves.items()}
    right = math.ceil(round(max([1.0, *(point.offered for curve in curves.values() for point in curve)]), 2))
    top = step * math.ceil(max([4.0, *(height / step for line in lines.values() for _, height in line)]))

    def x(offered: float) -> str:
        return f"{LEFT + (RIGHT - LEFT) * offered / right:.1f}"

    def y(height: float) -> str:
        return f"{BOTTOM - (BOTTOM - TOP) * height / top:.1f}"

    yield f'<text x="{LEFT}" y="26" font-weight="600">{title}</text>'
    yield f'<text x="{x(right / 2)}" y="{BOTTOM + 38}" text-anchor="middle">offered load, times capacity</text>'
    for n in range(0, top + 1, step):
        yield f'<path d="M{LEFT} {y(n)}H{RIGHT}" stroke="#ddd"/>'
        yield f'<text x="{LEFT - 8}" y="{y(n)}" dy="4" text-anchor="end">{n}</text>'
    for n in range(0, right + 1, math.ceil(right / 10)):
        yield f'<text x="{x(n)}" y="{BOTTOM + 18}" text-anchor="middle">{n}</text>'
    for name, line in lines.items():
        points = " ".join(f"{x(offered)},{y(height)}" for offered, height in line)
        yield f'<polyline points="{points}" fill="none" stroke="{colors[name]}" stroke-width="2"/>'
        yield from (f'<circle cx="{x(at)}" cy="{y(height)}" r="3.5" fill="{colors[name]}"/>' for at, height in line)


def svg(by_nodes: Mapping[int, Curves]) -> str:
    colors = dict(zip(dict.fromkeys(name for curves in by_nodes.values() for name in curves), COLORS))
    width, height = 2 * PANEL_WIDTH + LEGEND_WIDTH, len(by_nodes) * PANEL_HEIGHT
    shapes = ["<title>Goodput and latency against offered load</title>",
              f'<rect width="{width}" height="{height}" fill="#fff"/>']
    for row, (count, curves) in enumerate(by_nodes.items()):
        nodes = f"{count} node{'s' * (count > 1)}"
        panels = (panel(f"{nodes}: goodput, % of capacity", curves, colors, lambda point: 100 * point.goodput, 25),
                  panel(f"{nodes}: p99 of successes, ms", curves, colors, lambda point: point.p99_ms, 250))
        for column, content in enumerate(panels):
            shapes += [f'<g transform="translate({column * PANEL_WIDTH} {row * PANEL_HEIGHT})">', *content, "</g>"]
    for row, (name, color) in enumerate(colors.items()):
        shapes.append(f'<path d="M{2 * PANEL_WIDTH} {TOP + 22 * row}h24" stroke="{color}" stroke-width="2"/>'
                      f'<text x="{2 * PANEL_WIDTH + 32}" y="{TOP + 22 * row}" dy="4">{name}</text>')
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" role="img" '
            'font-family="system-ui, sans-serif" font-size="13" fill="#222">\n' + "\n".join(shapes) + "\n</svg>\n")
