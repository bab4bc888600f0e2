package io.synap.server.cluster.erasure;

import io.synap.protocol.text.Plural;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of a complete erasure. Immutable.
 *
 * @param servers the servers whose data directories are erased
 * @param remaining the copies that an operator has to judge
 */
public record ErasureReport(List<String> servers, List<Copy> remaining) {
    public enum Kind {
        BACKUP("backup", "delete it"),
        BACKUP_FOLDER("backup folder", "it cannot be listed; delete the backups in it"),
        FOLDER("folder", "delete it"),
        REPLICA("replica", "run the erasure there too"),
        PRIMARY(
                "history files and sessions from the primary",
                "only its erasure cleans them; unless this replica has just received one, erase there and here again"),
        DEAD_LETTERS("dead letters of the room", "they keep trimmed events; purge them, and erase again"),
        SUPERSEDED_SHARD("superseded shard", "discard it, and erase again");

        private final String subject;
        private final String remedy;

        Kind(String subject, String remedy) {
            this.subject = subject;
            this.remedy = remedy;
        }
    }

    /**
     * A place that can still hold deleted data.
     *
     * @param server the server that has it, or from which it replicates
     */
    public record Copy(Kind kind, String server, String name) {}

    /** Returns the report as text for an operator. */
    public String describe() {
        String done = "Deleted data is erased from " + Plural.of(servers.size(), "server") + ": "
                + String.join(", ", servers);
        String elsewhere = "Backups and exports that were stored elsewhere still hold it.";
        return remaining.isEmpty()
                ? done + "\n" + elsewhere
                : remaining.stream()
                        .map(copy -> "  " + copy.kind.subject + " " + copy.name + " (" + copy.server + "): "
                                + copy.kind.remedy + "\n")
                        .collect(Collectors.joining("", done + "\nThese can still hold it:\n", elsewhere));
    }

    /** Returns the fields of the reply and of the completion event. */
    public Map<String, Object> fields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("servers", servers);
        fields.put("remaining", remaining.stream().map(ErasureReport::fieldsOf).toList());
        return fields;
    }

    private static Map<String, String> fieldsOf(Copy copy) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("kind", copy.kind.name().toLowerCase(Locale.ROOT));
        fields.put("server", copy.server);
        fields.put("name", copy.name);
        return fields;
    }
}
