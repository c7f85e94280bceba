"""Draws capacity against nodes as SVG."""
import html
import math
from collections.abc import Mapping, Sequence

BASE_NODES = 3
WIDTH, HEIGHT = 680, 420
LEFT, RIGHT, TOP, BOTTOM = 56, 520, 44, 350
# Okabe and Ito's, for color-blind readers.
COLORS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000")
DASHED = 'stroke="#888" stroke-dasharray="5 4"'


def svg(curves: Mapping[str, Sequence[tuple[int, float]]], caption: str) -> str:
    counts = sorted({nodes for curve in curves.values() for nodes, _ in curve})
    top = math.ceil(max(counts[-1] / BASE_NODES, *(value for curve in curves.values() for _, value in curve)))

    def x(nodes: float) -> str:
        return f"{LEFT + (RIGHT - LEFT) * nodes / counts[-1]:.1f}"

    def y(capacity: float) -> str:
        return f"{BOTTOM - (BOTTOM - TOP) * capacity / top:.1f}"

    def legend(row: int, name: str, stroke: str) -> str:
        at = TOP + 10 + 22 * row
        return f'<path d="M{RIGHT + 20} {at}h24" {stroke}/><text x="{RIGHT + 52}" y="{at + 4}">{name}</text>'

    title = "Capacity against that of three nodes"
    shapes = [f'<title>{title}</title><rect width="{WIDTH}" height="{HEIGHT}" fill="#fff"/>',
              f'<text x="{LEFT}" y="24" font-size="15" font-weight="600">{title}</text>',
              f'<text x="{(LEFT + RIGHT) // 2}" y="{BOTTOM + 38}" text-anchor="middle">nodes</text>',
              f'<text x="{LEFT}" y="{HEIGHT - 10}" font-size="11" fill="#666">{html.escape(caption)}</text>']
    shapes += [f'<path d="M{LEFT} {y(n)}H{RIGHT}" stroke="#ddd"/>'
               f'<text x="{LEFT - 8}" y="{y(n)}" dy="4" text-anchor="end">{n}×</text>' for n in range(top + 1)]
    shapes += [f'<text x="{x(n)}" y="{BOTTOM + 18}" text-anchor="middle">{n}</text>' for n in counts]
    shapes += [f'<path d="M{x(0)} {y(0)}L{x(counts[-1])} {y(counts[-1] / BASE_NODES)}" {DASHED}/>',
               legend(len(curves), "linear growth", DASHED)]
    for row, ((name, curve), color) in enumerate(zip(curves.items(), COLORS)):
        stroke = f'stroke="{color}" stroke-width="2"'
        points = " ".join(f"{x(nodes)},{y(value)}" for nodes, value in curve)
        shapes += [f'<polyline points="{points}" fill="none" {stroke}/>', legend(row, name, stroke)]
        shapes += [f'<circle cx="{x(nodes)}" cy="{y(value)}" r="3.5" fill="{color}"/>' for nodes, value in curve]
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" role="img" '
            'font-family="system-ui, sans-serif" font-size="13" fill="#222">\n' + "\n".join(shapes) + "\n</svg>\n")
