package io.synap.extension.http;

import java.time.Clock;
import java.util.List;
import java.util.function.UnaryOperator;

/** Receives the access records of the server's own HTTP requests. Never blocks. Confined to one event loop. */
public interface AccessRecordSink {
    /**
     * @param paths the paths to record, optionally ending in {@code *}
     * @param excludedCommands the commands that are never recorded
     * @param geoHeaders the headers that carry a country code
     */
    record Options(List<String> paths, List<String> excludedCommands, List<String> geoHeaders, Clock clock) {}

    Options options();

    /** @param headers returns the value of a header; empty if the request does not have it */
    GeoLocation locate(UnaryOperator<String> headers);

    /** Whether the next record starts a batch. */
    boolean isEmpty();

    void add(HttpRequestRecord record);

    /** Ends the batch. */
    void flush();
}
