package io.synap.logs.ingest.source;

import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.settings.PublicLinkSettings;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.AnalysisRetention;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.logs.store.LogHistorySettings;
import io.synap.logs.store.LogIndexSettings;
import io.synap.logs.store.SemanticSearchSettings;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Stores the commits of one source, and lets them fail. */
final class FakeLogSourceSink implements LogSourceSink {
    enum Failure {
        NONE,
        BEFORE_STORING,
        AFTER_STORING
    }

    final List<String> texts = new ArrayList<>();
    final Map<IngestProblem, Long> problems = new EnumMap<>(IngestProblem.class);
    Failure next = Failure.NONE;
    boolean backlogFull;
    private String position = "";
    private List<LogFileTailer.FilePosition> displacedPositions = List.of();

    static LogSourceAllowlist allowing(List<Path> folders, List<String> hosts) {
        return new LogSourceAllowlist(new LogAnalysisSettings(
                0,
                new SemanticSearchSettings("", 0, 0),
                RedactionSettings.DEFAULT,
                AiSettings.NONE,
                0,
                0,
                new LogIndexSettings(Optional.empty(), 0, Duration.ZERO),
                Duration.ZERO,
                0,
                0,
                0,
                0,
                new AnalysisRetention(0, 0),
                new PublicLinkSettings("", false, Duration.ZERO),
                "",
                "",
                "127.0.0.1",
                List.of(),
                folders,
                Map.of(),
                hosts,
                0,
                new LogHistorySettings(0, OptionalLong.empty(), 0, 0)));
    }

    @Override
    public String position() {
        return position;
    }

    @Override
    public List<LogFileTailer.FilePosition> displacedPositions() {
        return displacedPositions;
    }

    @Override
    public void storeDisplacedPositions(List<LogFileTailer.FilePosition> positions) {
        displacedPositions = positions;
    }

    @Override
    public Batch newBatch() {
        return new Batch() {
            private final List<String> added = new ArrayList<>();
            private final Map<IngestProblem, Long> counted = new EnumMap<>(IngestProblem.class);
            private String after = "";

            @Override
            public void add(RawLogLine line) {
                added.add(line.text());
            }

            @Override
            public void count(IngestProblem problem, long lines) {
                if (lines > 0) {
                    counted.merge(problem, lines, Long::sum);
                }
            }

            @Override
            public boolean isBacklogFull() {
                return backlogFull;
            }

            @Override
            public void commit(String at) {
                after = at;
                retryCommit();
            }

            @Override
            public void retryCommit() {
                Failure failure = next;
                next = Failure.NONE;
                if (failure != Failure.BEFORE_STORING) {
                    texts.addAll(added);
                    counted.forEach((problem, lines) -> problems.merge(problem, lines, Long::sum));
                    position = after;
                }
                if (failure != Failure.NONE) {
                    throw new SynapException(ErrorCode.DURABILITY_UNKNOWN);
                }
            }
        };
    }
}
