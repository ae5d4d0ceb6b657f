"""Draws the figures of docs/reference/archive.md from an archive of November 2026.

usage: figures.py FOLDER-WITH-ARCHIVE
"""

import os
import sys

import duckdb
import matplotlib

matplotlib.use("svg")
import matplotlib.pyplot as plt

here = os.path.dirname(os.path.abspath(__file__))
views = open(os.path.join(here, "definitions.sql"), encoding="utf-8").read()

matplotlib.rcParams.update({
    "svg.fonttype": "none", "svg.hashsalt": "deliverystat", "font.family": "sans-serif", "font.size": 10,
    "axes.spines.top": False, "axes.spines.right": False, "figure.facecolor": "white",
})
colours = {"DELIVERED": "#0072b2", "CANCELLED": "#e69f00", "RETURNED": "#cc79a7", "FAILED": "#d55e00", "ABANDONED": "#777777"}


def save(figure, name):
    figure.savefig(os.path.join(here, name), metadata={"Date": None}, bbox_inches="tight")


os.chdir(sys.argv[1])
db = duckdb.connect()
db.execute(views)

rows = db.execute("SELECT closed_at::DATE AS day, outcome, count(*) FROM november GROUP BY ALL ORDER BY ALL").fetchall()
days = sorted({day for day, _, _ in rows})
counts = {(day, outcome): n for day, outcome, n in rows}
figure, axes = plt.subplots(figsize=(8, 3.2))
below = [0] * len(days)
for outcome, colour in colours.items():
    heights = [counts.get((day, outcome), 0) for day in days]
    axes.bar([day.day for day in days], heights, bottom=below, color=colour, label=outcome.lower(), width=0.8)
    below = [b + h for b, h in zip(below, heights)]
axes.set_title("Deliveries that ended on each day of November", loc="left")
axes.set_xticks([1, 5, 10, 15, 20, 25, 30])
axes.set_ylim(0, max(below) * 1.02)
axes.legend(ncols=1, frameon=False, loc="center left", bbox_to_anchor=(1, 0.5), reverse=True)
save(figure, "deliveries.svg")

rows = db.execute("""
    SELECT s.status, service, quantile_cont(s.seconds, 0.5) / 60, quantile_cont(s.seconds, 0.95) / 60
    FROM november, unnest(timeline) AS t(s)
    WHERE service IS NOT NULL AND outcome = 'DELIVERED' AND s.status <> outcome GROUP BY ALL ORDER BY ALL""").fetchall()
steps = [s for s in ("CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING") if any(row[0] == s for row in rows)]
services = sorted({row[1] for row in rows})
figure, axes = plt.subplots(figsize=(8, 3.2))
for i, service in enumerate(services):
    found = {status: (median, high) for status, s, median, high in rows if s == service}
    places = [steps.index(status) + (i - (len(services) - 1) / 2) * 0.22 for status in steps]
    medians, highs = zip(*(found[status] for status in steps))
    colour = ["#0072b2", "#e69f00", "#009e73"][i % 3]
    axes.hlines(places, medians, highs, color=colour, linewidth=2)
    axes.plot(medians, places, "o", color=colour, label=service)
    axes.plot(highs, places, "|", color=colour, markersize=9, markeredgewidth=2)
axes.set_yticks(range(len(steps)), [status.lower().replace("_", " ") for status in steps])
axes.invert_yaxis()
axes.set_xlim(left=0)
axes.set_xlabel("minutes in the status: half of the deliveries (dot), 95 of 100 (bar)")
axes.set_title("Where the time of a delivery goes", loc="left")
axes.legend(frameon=False, loc="center left", bbox_to_anchor=(1, 0.5))
save(figure, "minutes.svg")
