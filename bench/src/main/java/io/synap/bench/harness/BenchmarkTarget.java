package io.synap.bench.harness;

import io.synap.bench.server.BenchServerProvider;
import java.util.Locale;

/** A server and its client, under the name shown in the tables. Targets with the same source share a server. Immutable. */
public record BenchmarkTarget<C>(String name, BenchServerProvider source, C client) {
    /** The name as used in metric ids. It is also a valid queue name on every server. */
    public String id() {
        return id(name);
    }

    static String id(String name) {
        return name.toLowerCase(Locale.ROOT).replace(' ', '-');
    }
}
