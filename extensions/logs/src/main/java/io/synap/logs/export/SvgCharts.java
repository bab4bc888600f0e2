package io.synap.logs.export;

import static io.synap.logs.export.ReportValueFormat.count;

import io.synap.extension.text.HtmlBuilder;
import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.report.AnalysisReport.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Draws charts as SVG. Widths are percentages, so that a chart fits every page while its text keeps its size.
 * Stateless.
 *
 * <p>In the timeline, a step is a time bucket of the report. A slot is one position on the x-axis: a step, an empty
 * bucket or a collapsed gap.
 */
final class SvgCharts {
    /** The minimum bar length as a fraction of the track, so that a tiny share stays visible. */
    private static final double BAR_SHARE_MIN = 0.008;

    private static final int PLOT_TOP_Y = 24;
    private static final int PLOT_BOTTOM_Y = 184;

    /**
     * If a timeline has more steps than this, including empty ones, long gaps are collapsed. Otherwise one wrong
     * timestamp would squeeze all other bars.
     */
    private static final int SLOTS_MAX = 240;

    private static final int SLOTS_MIN = 8;

    /** Only gaps of more than this many empty slots are collapsed. */
    private static final int UNCOLLAPSED_GAP_SLOTS_MAX = 3;

    private static final int LABELS = 5;
    private static final long DAY_MILLIS = 86_400_000;

    private SvgCharts() {}

    /** @param cssClass the CSS class that sets the bar's colour */
    static void bar(HtmlBuilder html, double share, String cssClass) {
        html.add(
                "<svg class=\"bar\" aria-hidden=\"true\"><rect class=\"track\" width=\"100%\" height=\"100%\""
                        + " rx=\"3\"/><rect class=\"{}\" width=\"{}\" height=\"100%\" rx=\"3\"/></svg>",
                cssClass, percent(Math.max(share, BAR_SHARE_MIN)));
    }

    /** Draws one bar per entry. The entry's name is also its CSS class. */
    static void shares(HtmlBuilder html, String ariaLabel, List<Map.Entry<String, Long>> counts) {
        double total = counts.stream().mapToLong(Map.Entry::getValue).sum();
        html.add("<table class=\"shares\" aria-label=\"{}\">", ariaLabel);
        for (Map.Entry<String, Long> each : counts) {
            html.add("<tr><th scope=\"row\">{}</th><td>", ReportValueFormat.capitalize(each.getKey()));
            bar(html, each.getValue() / total, each.getKey());
            html.add(
                    "</td><td>{}</td><td>{}</td></tr>",
                    count(each.getValue()),
                    ReportValueFormat.percent(each.getValue() / total));
        }
        html.add("</table>");
    }

    /** @param steps at least one */
    static void timeline(
            HtmlBuilder html, List<Step> steps, List<AnomalyFinding> anomalies, ReportValueFormat valueFormat) {
        List<Step> slots = slots(steps);
        Step busiest = steps.stream().max(Comparator.comparingLong(Step::count)).orElseThrow();
        long axisMax = axisMax(busiest.count());
        html.add(
                "<div class=\"plot\"><svg class=\"timeline\" height=\"222\" role=\"img\" aria-label=\"Records over"
                        + " time. The busiest step starts on {} and has {}.\">",
                valueFormat.time(busiest.startMs()),
                count(busiest.count(), "record"));
        // Draw labelled grid lines at zero, at half and at the top of the y-axis.
        for (int half = 0; half <= 2; half++) {
            int y = PLOT_BOTTOM_Y - half * (PLOT_BOTTOM_Y - PLOT_TOP_Y) / 2;
            html.add("<line x2=\"100%\" y1=\"{}\" y2=\"{}\"/>", y, y)
                    .add(
                            "<text x=\"-6\" y=\"{}\" text-anchor=\"end\">{}</text>",
                            y + 4,
                            abbreviate(axisMax / 2 * half));
        }
        double width = 1.0 / Math.max(SLOTS_MIN, slots.size());
        double left = (1 - width * slots.size()) / 2;
        for (int i = 0; i < slots.size(); i++) {
            Step slot = slots.get(i);
            double x = left + i * width;
            if (slot.widthMs() == 0) {
                html.add(
                        "<rect class=\"pause\" x=\"{}\" width=\"{}\" y=\"{}\" height=\"{}\"/>",
                        percent(x),
                        percent(width),
                        PLOT_TOP_Y,
                        PLOT_BOTTOM_Y - PLOT_TOP_Y);
            } else if (slot.count() > 0) {
                html.add(
                        "<g><title>{}: {}, {}</title>",
                        valueFormat.time(slot.startMs()),
                        count(slot.count(), "record"),
                        count(slot.errors(), "error"));
                drawColumn(html, "info", x, width, slot.count() / (double) axisMax);
                drawColumn(html, "error", x, width, slot.errors() / (double) axisMax);
                html.add("</g>");
            }
            if (anomalies.stream()
                    .anyMatch(each ->
                            each.fromMs() >= slot.startMs() && each.fromMs() < slot.startMs() + slot.widthMs())) {
                html.add("<circle class=\"warn\" cx=\"{}\" cy=\"10\" r=\"4\"/>", percent(x + width / 2));
            }
        }
        drawTimeLabels(html, slots, left, width, valueFormat);
        html.add(
                        "</svg></div><p class=\"legend\"><span class=\"info\">Records in steps of {}</span>"
                                + "<span class=\"error\">Errors</span>",
                        ReportValueFormat.duration((double) busiest.widthMs()))
                .add(anomalies.isEmpty() ? "" : "<span class=\"warn\">Start of an anomaly</span>")
                .add(
                        slots.stream().anyMatch(each -> each.widthMs() == 0)
                                ? "<span class=\"pause\">Pause, shortened</span>"
                                : "")
                .add("</p>");
    }

    /** Fills the gaps between the steps with empty slots. A zero-width slot represents a collapsed gap. */
    private static List<Step> slots(List<Step> steps) {
        long width = steps.getFirst().widthMs();
        boolean fits = (steps.getLast().startMs() - steps.getFirst().startMs()) / width < SLOTS_MAX;
        List<Step> slots = new ArrayList<>();
        long next = steps.getFirst().startMs();
        for (Step step : steps) {
            if (!fits && (step.startMs() - next) / width > UNCOLLAPSED_GAP_SLOTS_MAX) {
                slots.add(new Step(next, /* widthMs= */ 0, /* count= */ 0, /* errors= */ 0));
                next = step.startMs();
            }
            for (; next < step.startMs(); next += width) {
                slots.add(new Step(next, width, 0, 0));
            }
            slots.add(step);
            next += width;
        }
        return slots;
    }

    private static void drawColumn(HtmlBuilder html, String cssClass, double x, double width, double share) {
        if (share > 0) {
            long height = Math.max(2, Math.round(share * (PLOT_BOTTOM_Y - PLOT_TOP_Y)));
            html.add(
                    "<rect class=\"{}\" x=\"{}\" width=\"{}\" y=\"{}\" height=\"{}\"/>",
                    cssClass,
                    percent(x + width * 0.1),
                    percent(width * 0.8),
                    PLOT_BOTTOM_Y - height,
                    height);
        }
    }

    private static void drawTimeLabels(
            HtmlBuilder html, List<Step> slots, double left, double width, ReportValueFormat valueFormat) {
        long step = slots.getFirst().widthMs();
        int labels = slots.size() >= LABELS ? LABELS : Math.min(2, slots.size());
        for (int i = 0; i < labels; i++) {
            int index = labels == 1 ? 0 : Math.round(i * (slots.size() - 1f) / (labels - 1));
            long start = slots.get(index).startMs();
            // The outer labels align with the outer edges of their bars. A narrow page hides every second label.
            double anchorFraction = labels == 1 ? 0.5 : i == 0 ? 0 : i == labels - 1 ? 1 : 0.5;
            String x = percent(left + (index + anchorFraction) * width);
            html.add(
                    "<text class=\"{}\" x=\"{}\" y=\"{}\" text-anchor=\"{}\">{}<tspan x=\"{}\""
                            + " dy=\"14\">{}</tspan></text>",
                    labels == LABELS && i % 2 == 1 ? "wide" : "label",
                    x,
                    PLOT_BOTTOM_Y + 18,
                    labels < LABELS || anchorFraction == 0.5 ? "middle" : anchorFraction == 0 ? "start" : "end",
                    valueFormat.time(start, step >= DAY_MILLIS ? "d MMM" : step >= 60_000 ? "HH:mm" : "HH:mm:ss"),
                    x,
                    valueFormat.time(start, step >= DAY_MILLIS ? "uuuu" : "d MMM"));
        }
    }

    /** Returns the top of the y-axis: a round, even number of at least {@code max}. */
    private static long axisMax(long max) {
        for (long power = 1; ; power *= 10) {
            for (int factor : new int[] {2, 4, 6, 8, 10, 12, 16}) {
                if (factor * power >= max) {
                    return factor * power;
                }
            }
        }
    }

    private static String abbreviate(long number) {
        return number >= 1_000_000
                ? ReportValueFormat.digits(number / 1e6) + "M"
                : number >= 1000 ? ReportValueFormat.digits(number / 1e3) + "k" : Long.toString(number);
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.2f%%", share * 100);
    }
}
