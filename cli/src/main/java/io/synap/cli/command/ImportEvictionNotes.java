package io.synap.cli.command;

import io.synap.protocol.text.Plural;

/** The notes of an import about the keys that the server has evicted while it ran. Stateless. */
public final class ImportEvictionNotes {
    public static final String UNKNOWN =
            "it is unknown whether Synap has evicted keys, because INFO does not show evicted_keys to this user";

    private ImportEvictionNotes() {}

    public static String evicted(long keys) {
        return "Synap has evicted " + Plural.of(keys, "key") + " during the import; raise its memory.max";
    }
}
