package io.synap.logs.analysis.report;

import static io.synap.logs.descriptor.LogAnalysisDescriptors.FILE;
import static io.synap.logs.descriptor.LogAnalysisDescriptors.ROOM;
import static io.synap.logs.descriptor.LogCommandFields.SOURCE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.RoomInfo;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * An analysis' input: a file, a room, or else all records of its project. Immutable.
 *
 * @param filters on the records, ordered by name
 */
record LogAnalysisScope(String file, String room, ObjectNode filters) {
    /** Part of the cache key, so that results of other detector versions are not reused. */
    private static final int DETECTOR_VERSION = 2;

    private static final int BYTES_MAX = 4096;
    private static final Set<String> NON_FILTER_ARGUMENTS =
            Set.of("project", "file", "room", "name", "refresh", "wait");

    /** Parses the scope, and checks that its file exists or that the caller may read its room. */
    static LogAnalysisScope of(ExtensionRequest request, LogProjectStore store) {
        ObjectNode filters = SnakeCaseJson.object();
        request.arguments()
                .propertyStream()
                .filter(argument -> !NON_FILTER_ARGUMENTS.contains(argument.getKey())
                        && !argument.getValue().isNull())
                .sorted(Map.Entry.comparingByKey())
                .forEach(argument -> filters.set(argument.getKey(), argument.getValue()));
        LogAnalysisScope scope = new LogAnalysisScope(request.text(FILE, ""), request.text(ROOM, ""), filters);
        if (SnakeCaseJson.write(scope).length > BYTES_MAX) {
            throw ExtensionRequest.invalid("the filters of an analysis have at most " + BYTES_MAX + " bytes");
        }
        var _ = LogRecordQuery.compileRecordFilter(filters);
        request.checkTimeRange();
        if (request.has(FILE) && (request.has(ROOM) || request.has(SOURCE))) {
            throw ExtensionRequest.invalid("an analysis of a file has no room and no source");
        }
        if (request.has(FILE)) {
            var _ = scope.storedFile(store, request.project());
        }
        if (request.has(ROOM)) {
            if (scope.room().isEmpty() || scope.room().startsWith(ReservedNames.PREFIX)) {
                throw ExtensionRequest.invalid(
                        "room must name a room that does not start with " + ReservedNames.PREFIX);
            }
            request.caller().requireRoomRead(scope.room());
        }
        return scope;
    }

    /** A result quotes the events of its room, so it needs the grant on that room besides the one on the project. */
    boolean isReadable(Predicate<String> mayReadRoom) {
        return room.isEmpty() || mayReadRoom.test(room);
    }

    String kind() {
        return !file.isEmpty() ? "file" : !room.isEmpty() ? "room" : "range";
    }

    /** @throws SynapException FILE_NOT_FOUND */
    UploadedFileMetadata storedFile(LogProjectStore store, String project) {
        return store.metadata()
                .find(UploadedFileMetadata.KIND, project, ResourceIds.checkId("file", file))
                .filter(upload -> upload.deletedMillis() == 0)
                .orElseThrow(() -> new SynapException(ErrorCode.FILE_NOT_FOUND, "no file has the id '" + file + "'"));
    }

    /**
     * Returns a cache key over all inputs of the result. For a file, new lines from other sources do not affect it.
     *
     * @param inputEnd the end offset of the project's input, which also advances with pattern edits
     */
    String fingerprint(LogProjectStore store, LogProjectRooms rooms, long inputEnd) {
        RoomInfo inputRoom = (room.isEmpty() ? rooms.records() : rooms.room(room)).info();
        List<Object> parts = new ArrayList<>(List.of(
                this,
                DETECTOR_VERSION,
                store.metadata().project(rooms.project()).timeZone()));
        rooms.classifications().infoIfExists().map(LogAnalysisScope::version).ifPresent(parts::add);
        if (!room.isEmpty()) {
            parts.add(List.of(version(inputRoom), ProjectLogFormats.of(store.metadata(), rooms.project())));
        } else if (file.isEmpty()) {
            parts.add(List.of(version(inputRoom), inputEnd, rooms.checkpoint().remineOffset()));
            parts.add(new TreeSet<>(UploadedFileMetadata.deletedIds(store.metadata(), rooms.project())));
        } else {
            UploadedFileMetadata stored = storedFile(store, rooms.project());
            MiningCheckpoint checkpoint = rooms.checkpoint();
            // Retention removes the oldest records first, so the file is intact while an older record exists. Otherwise
            // the first retained offset becomes part of the key.
            boolean isFileIntact = inputRoom
                    .oldest()
                    .filter(oldest -> oldest.toEpochMilli() < stored.createdMillis())
                    .isPresent();
            parts.add(List.of(
                    stored,
                    checkpoint.controlOffset(),
                    checkpoint.remineOffset(),
                    isFileIntact ? -1 : inputRoom.firstOffset()));
        }
        return SnakeCaseJson.digest(parts.toArray()).substring(0, 24);
    }

    private static List<Long> version(RoomInfo room) {
        return List.of(room.epoch(), room.nextOffset(), room.length());
    }
}
