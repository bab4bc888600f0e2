package io.synap.analysis.loki;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.logql.Line;
import io.synap.analysis.logql.LogQl;
import io.synap.analysis.logql.Pipeline;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.store.Json;
import io.synap.analysis.tail.Tail;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A request for Loki's tail. Immutable. */
public final class LokiTail {
    /** Below the root, and below a project. */
    public static final String PATH = LokiApi.ROOT + "tail";

    /** As the command catalogue has them. */
    public static final String ARGUMENTS = "query:string start?:string since?:string limit?:integer delay_for?:string";

    /** Gives each line as a stream with one entry. */
    private record Entries(Pipeline pipeline, boolean categorizes, int pastRecordsMax, long pastFromNanos)
            implements Tail.Form {
        @Override
        public byte @Nullable [] json(Found record) {
            Line line = pipeline.selector().test(record.labels()) ? pipeline.apply(IndexedLines.line(record)) : null;
            return line == null
                    ? null
                    : Json.write(Results.Stream.of(
                            categorizes ? new TreeMap<>(line.stream()) : line.labels(), List.of(line), categorizes));
        }
    }

    private final Parameters parameters;

    /** @param flags the header {@link LokiApi#FLAGS} */
    public LokiTail(ObjectNode arguments, String flags, Instant now) {
        parameters = new Parameters(arguments, "", flags, now);
    }

    /** Whether its messages have the flag {@link LokiApi#CATEGORIZE}. */
    public boolean categorizes() {
        return parameters.categorizes();
    }

    /** Reads the query, which can take too long for an event loop. Refuses a wrong request with INVALID_ARGUMENT. */
    public Tail.Form form() {
        return new Entries(
                LogQl.parse(parameters.required("query")).pipeline(),
                categorizes(),
                parameters.limit(),
                parameters.tailStart());
    }
}
