package io.synap.logs.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.classify.PatternClassifier;
import io.synap.logs.analysis.report.AnalysisReport;
import io.synap.logs.analysis.report.AnalysisReportBuilder;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.worker.OfflineLogMiner;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Analyses log files in two passes: the first mines them, the second feeds the detectors. Stateless. */
public final class OfflineAnalysis {
    /** @param document the report as the server exports it in JSON */
    public record Result(AnalysisReport report, ObjectNode document) {}

    private OfflineAnalysis() {}

    /** Analyses files and folders. The baseline is a healthy run, and may be empty. */
    public static Result analyze(List<Path> logs, List<Path> baseline) throws IOException {
        long now = System.currentTimeMillis();
        List<LogInput> inputs = new ArrayList<>(LogInput.list(baseline));
        int baselineFiles = inputs.size();
        inputs.addAll(LogInput.list(logs));
        OfflineLogMiner miner = new OfflineLogMiner(32 << 20, ZoneOffset.UTC, now);
        Map<String, String> names = new HashMap<>();
        long[] lines = new long[inputs.size()];
        try (RecordSpool spool = new RecordSpool()) {
            for (int i = 0; i < lines.length; i++) {
                String id = "file-%016x".formatted(i);
                names.put(id, inputs.get(i).name());
                try (InputStream in = inputs.get(i).opener().open()) {
                    lines[i] =
                            miner.mine(id, new LogFileReader(in), spool::append).lines();
                }
            }
            PatternLookup patterns = miner.finish().lookup();
            AnalysisReportBuilder builder = new AnalysisReportBuilder(
                    patterns, PatternClassifier.BUILT_IN, ZoneOffset.UTC, id -> names.getOrDefault(id, id));
            spool.rewind();
            for (int i = 0; i < lines.length; i++) {
                String id = "file-%016x".formatted(i);
                for (long line = 1; line <= lines[i]; ) {
                    String batch = i + "-" + line;
                    int offset = 0;
                    for (LogRecord record : spool.next()) {
                        Found found = new Found("", batch, offset, now, id, patterns.idOf(record.patternId()), record);
                        if (i < baselineFiles) {
                            builder.addBaseline(found);
                        } else {
                            builder.add(found);
                        }
                        offset += record.entry().lines();
                    }
                    line += offset;
                }
            }
            AnalysisReport report = builder.build();
            return new Result(report, SnakeCaseJson.object().set("result", SnakeCaseJson.object(report)));
        }
    }
}
