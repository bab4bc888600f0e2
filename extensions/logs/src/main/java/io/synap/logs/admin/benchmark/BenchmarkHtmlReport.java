package io.synap.logs.admin.benchmark;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.text.HtmlBuilder;
import io.synap.extension.text.Sha256;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Renders a run as a self-contained HTML page without scripts. Stateless. */
final class BenchmarkHtmlReport {
    private static final String STYLE = """
        :root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }
        body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem; }
        table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums; }
        th, td { padding: 0.4rem 0.6rem; border-bottom: 1px solid #8886; text-align: right; }
        th:first-child { text-align: left; }
        .warning { color: light-dark(#855200, #f0bd5c); }
        .regression, .critical { color: light-dark(#b3201a, #ff9188); }
        """;
    private static final String POLICY = "default-src 'none'; style-src " + Sha256.cspSource(STYLE);

    private BenchmarkHtmlReport() {}

    static ExtensionReply of(BuiltInBenchmarkRun run) {
        HtmlBuilder html = new HtmlBuilder()
                .add("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">")
                .add("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">")
                .add("<title>Synap benchmark {}</title><style>", run.id())
                .add(STYLE)
                .add("</style></head><body><main>\n<h1>Benchmark {}: {}</h1>", run.id(), run.status())
                .add(
                        "<p>Started: {}. Clients: {}. Bytes of a value: {}. Time for each operation: up to {}"
                                + " ms.</p>\n",
                        Instant.ofEpochSecond(run.startedMs() / 1000),
                        run.clients(),
                        run.valueBytes(),
                        run.durationMs());
        if (run.error() != null) {
            html.add("<p class=\"critical\">It has failed: {}</p>\n", run.error());
        }
        html.add("<table><tr><th>Operation<th>Per second<th>p50<th>p99<th>Longest<th>Slower by<th>Than"
                + " run<th>Verdict\n");
        for (BuiltInBenchmarkRun.Result result : run.results()) {
            String verdict = Objects.requireNonNullElse(result.verdict(), "");
            html.add("<tr><th>{}<td>{}", result.operation(), String.format(Locale.ROOT, "%,d", result.perSecond()))
                    .add("<td>{}<td>{}<td>{}", micros(result.p50Ms()), micros(result.p99Ms()), micros(result.maxMs()))
                    .add("<td>{}<td>{}", result.formatChange(), Objects.requireNonNullElse(result.comparedWith(), ""))
                    .add("<td class=\"{}\">{}\n", verdict, verdict);
        }
        html.add("</table>\n<p>{}</p></main></body></html>\n", BuiltInBenchmarkRun.MEASURES);
        return new ExtensionReply.Bytes(
                200,
                Map.of("Content-Type", "text/html; charset=utf-8", "Content-Security-Policy", POLICY),
                StandardCharsets.UTF_8.encode(html.toString()));
    }

    private static String micros(double millis) {
        return String.format(Locale.ROOT, "%,.1f µs", millis * 1000);
    }
}
