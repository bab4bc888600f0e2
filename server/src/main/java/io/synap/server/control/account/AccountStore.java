package io.synap.server.control.account;

import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Stores the records of accounts, as durably as the data of clients. Thread-safe. */
public interface AccountStore {
    /** The version of a record that does not exist. */
    long MISSING = 0;

    /**
     * A record.
     *
     * @param version changes with each write
     * @param json the content, a JSON object
     */
    record Stored(long version, String json) {}

    /** All records by their names. */
    Map<String, Stored> all();

    /** The record with this name; null if there is none. */
    @Nullable
    Stored find(String name);

    /**
     * Writes or removes a record if it still has this version (compare-and-set).
     *
     * @param json null to remove the record
     * @return completes when the write has the configured durability; fails with VERSION_MISMATCH if the version
     *     differs
     */
    CompletionStage<Void> write(String name, long version, @Nullable String json);

    /** Calls the listener with the name of each record that changes, including changes made on other nodes. */
    void onChange(Consumer<String> listener);
}
