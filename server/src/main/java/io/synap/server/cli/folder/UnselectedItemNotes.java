package io.synap.server.cli.folder;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.redis.RespImportSession;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.text.Plural;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Tells the user about the rooms, topics and queues that were not selected, and that the server lacks. */
final class UnselectedItemNotes {
    /** Each room takes one request. */
    private static final int ROOMS_CHECKED_MAX = 10_000;

    private final CliInvocation invocation;
    private final ImportSummary summary;

    UnselectedItemNotes(CliInvocation invocation, ImportSummary summary) {
        this.invocation = invocation;
        this.summary = summary;
    }

    void noteRooms(List<StreamRoom> rooms, RespImportSession session) {
        List<StreamRoom> checked = rooms.subList(0, Math.min(rooms.size(), ROOMS_CHECKED_MAX));
        note(
                "room",
                rooms.size(),
                () -> checked.stream()
                        .filter(room -> session.call(room.database(), room.name(), List.of("EXISTS", room.name()))
                                        .integer()
                                == 0)
                        .map(room -> RespImportSession.describe(room.database(), room.name()))
                        .toList());
        if (checked.size() < rooms.size()) {
            summary.note("the folder has " + Plural.of(rooms.size() - checked.size(), "further room")
                    + ", which the server may lack; copy them with --room '*' or --all");
        }
    }

    void noteTopics(List<Bytes> topics) {
        note("topic", topics.size(), () -> absentFromList("topic", topics));
    }

    void noteQueues(List<Bytes> queues) {
        note("queue", queues.size(), () -> absentFromList("queue", queues));
    }

    private void note(String kind, int count, Supplier<List<String>> findAbsent) {
        String advice = "; to copy " + kind + "s, add --" + kind + " NAME, --" + kind + " '*' or --all";
        try {
            List<String> absent = count == 0 ? List.of() : findAbsent.get();
            if (!absent.isEmpty()) {
                summary.note("the folder also has " + Plural.of(absent.size(), kind)
                        + " that the server lacks, such as " + absent.getFirst() + advice);
            }
        } catch (SynapClientException e) {
            summary.note("the folder also has " + Plural.of(count, kind) + " that the server may lack (" + e.code()
                    + ")" + advice);
        }
    }

    private List<String> absentFromList(String kind, List<Bytes> names) {
        Set<Bytes> absent = new LinkedHashSet<>(names);
        Optional<String> cursor = Optional.empty();
        do {
            CliRequestBuilder request = new CliRequestBuilder();
            cursor.ifPresent(value -> request.text("cursor", value));
            Value page = invocation.call(kind + ".list", request);
            for (Value name : page.get(kind + "s").elements()) {
                // A name that is not UTF-8 is an object, and counts as absent.
                name.textIfAny().map(Bytes::utf8).ifPresent(absent::remove);
            }
            cursor = page.get("cursor").textIfAny();
        } while (cursor.isPresent() && !absent.isEmpty());
        return absent.stream().map(Bytes::toString).toList();
    }
}
