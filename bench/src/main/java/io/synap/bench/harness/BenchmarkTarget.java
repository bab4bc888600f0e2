package io.synap.bench.harness;

import io.synap.bench.server.BenchServerProvider;
import java.util.Locale;

/** A server and its client, under the name shown in the tables. Targets with the same source share a server. Immutable. */
public record BenchmarkTarget<C>(String name, BenchServerProvider source, C client) {
    /** The name for ids of metrics, with characters that every server accepts in the name of a queue. */
    public String id() {
        return id(name);
    }

    static String id(String name) {
        return name.toLowerCase(Locale.ROOT).replace(' ', '-');
    }
}
