package io.synap.extension.http;

import java.time.Clock;
import java.util.List;
import java.util.function.UnaryOperator;

/** Receives the records of the server's own HTTP requests. It never waits. Confined to one event loop. */
public interface AccessRecordSink {
    /**
     * @param paths those that are recorded; they can end with {@code *}
     * @param excludedCommands the names of the commands that are never recorded
     * @param geoHeaders the headers that name a country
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
