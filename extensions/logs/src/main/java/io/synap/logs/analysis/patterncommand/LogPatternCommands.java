package io.synap.logs.analysis.patterncommand;

import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static io.synap.logs.descriptor.LogPatternDescriptors.IDS;
import static io.synap.logs.descriptor.LogPatternDescriptors.IGNORED;
import static io.synap.logs.descriptor.LogPatternDescriptors.VARIABLE;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.analysis.classify.CachingPatternClassifier;
import io.synap.logs.analysis.classify.CachingPatternClassifier.Classified;
import io.synap.logs.analysis.classify.LogErrorCategory;
import io.synap.logs.analysis.classify.LogErrorSeverity;
import io.synap.logs.descriptor.LogPatternDescriptors;
import io.synap.logs.mining.pattern.PatternEdit;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.logs.store.MiningControlMessage;
import io.synap.protocol.command.Permission;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists, shows and edits log patterns (message templates). An edit is appended to the project's input as a control
 * message, so the mining worker applies it in order with the log lines. Thread-safe.
 */
public final class LogPatternCommands {
    /** The timeout for the worker to apply an edit, after which the response is 202. */
    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(3);

    private static final int NAME_CHARS_MAX = 200;
    private static final int VARIABLE_INDEX_MAX = 60;

    private static final ListQuerySchema<Classified> FIELDS = ListQuerySchema.<Classified>of(
                    "id", pattern -> pattern.summary().id())
            .text("template", pattern -> pattern.summary().template())
            .text("name", pattern -> pattern.summary().name())
            .integer("count", pattern -> pattern.summary().count())
            .time(
                    "first_seen_ms",
                    pattern -> Objects.requireNonNullElse(pattern.summary().firstSeenMs(), 0L))
            .time(
                    "last_seen_ms",
                    pattern -> Objects.requireNonNullElse(pattern.summary().lastSeenMs(), 0L))
            .orderedEnum(
                    "severity",
                    PatternSummary.LEVELS,
                    pattern -> pattern.summary().severity())
            .flag("ignored", pattern -> pattern.summary().ignored())
            .flag("merged", pattern -> pattern.summary().merged())
            .integer("split_variable", pattern -> pattern.summary().splitVariable())
            .text("split_from", pattern -> pattern.summary().splitFrom())
            .orderedEnum(
                    "category",
                    LogErrorCategory.TEXTS,
                    pattern -> pattern.withoutEvidence().category().text())
            .orderedEnum(
                    "class_severity",
                    LogErrorSeverity.TEXTS,
                    pattern -> pattern.withoutEvidence().severity().text())
            .ratio("confidence", pattern -> pattern.withoutEvidence().confidence())
            .searching("template", "name")
            .orderedBy("count", /* descending= */ true);

    private final LogProjectStore store;
    private final CachingPatternClassifier classifier;

    public LogPatternCommands(LogProjectStore store) {
        this.store = store;
        this.classifier = new CachingPatternClassifier(store);
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogPatternDescriptors.LIST_PATTERNS, this::list);
        handlers.add(
                LogPatternDescriptors.GET_PATTERN, request -> ExtensionReply.of(details(rooms(request), id(request))));
        handlers.add(LogPatternDescriptors.UPDATE_PATTERN, this::update);
        handlers.add(LogPatternDescriptors.MERGE_PATTERNS, this::merge);
        handlers.add(LogPatternDescriptors.SPLIT_PATTERN, this::split);
        handlers.add(LogPatternDescriptors.UNDO_SPLIT, request -> edit(request, PatternEdit.undoSplit(id(request))));
        handlers.add(LogPatternDescriptors.REMINE, this::remine);
    }

    private LogProjectRooms rooms(ExtensionRequest request) {
        return store.rooms(request.project());
    }

    private static String id(ExtensionRequest request) {
        return StoredPatternReader.checkId(request.text(ID));
    }

    private ObjectNode details(LogProjectRooms rooms, String id) {
        return new StoredPatternReader(rooms)
                .details(id, classifier.of(rooms.project()).andThen(pattern -> pattern.toJson(true)));
    }

    /**
     * Redirects {@code severity} filters to {@code class_severity} if their value is an error severity. Log levels and
     * error severities have distinct names.
     */
    private static void renameSeverityFilters(ObjectNode arguments) {
        for (Map.Entry<String, JsonNode> argument : List.copyOf(arguments.properties())) {
            JsonNode value = argument.getValue().isArray() ? argument.getValue().path(0) : argument.getValue();
            String first = value.asText().split(",", -1)[0].toLowerCase(Locale.ROOT);
            String name = argument.getKey();
            if (name.matches("severity(__\\w+)?")
                    && LogErrorSeverity.TEXTS.contains(first)
                    && !arguments.has("class_" + name)) {
                arguments.set("class_" + name, arguments.remove(name));
            }
        }
    }

    private ExtensionReply list(ExtensionRequest request) {
        renameSeverityFilters(request.arguments());
        LogProjectRooms rooms = rooms(request);
        MiningCheckpoint checkpoint = rooms.checkpoint();
        boolean asksForIgnored = request.arguments()
                .propertyStream()
                .anyMatch(argument -> argument.getKey().startsWith("ignored")
                        && !argument.getValue().isNull());
        Stream<Classified> rows =
                new StoredPatternReader(rooms).allWithExamples().map(classifier.of(rooms.project()));
        ExtensionReply.Value reply = FIELDS.query(
                request,
                rows.filter(pattern -> asksForIgnored || !pattern.summary().ignored()),
                pattern -> pattern.toJson(false));
        reply.metadata()
                .put("evicted_patterns", checkpoint.evictedPatterns())
                .put("remined_until_ms", reminedUntil(rooms, checkpoint));
        return reply;
    }

    /**
     * Returns the ingestion time of the next record to re-mine, or null if re-mining is not running. Offsets have gaps,
     * so they cannot give a percentage.
     */
    private static @Nullable Long reminedUntil(LogProjectRooms rooms, MiningCheckpoint checkpoint) {
        if (checkpoint.remineOffset() < 0) {
            return null;
        }
        return rooms.records()
                .first(checkpoint.remineSubtracts() ? From.first() : From.offset(checkpoint.remineOffset()))
                .map(LogProjectRooms::receivedMillis)
                .orElse(null);
    }

    private ExtensionReply update(ExtensionRequest request) {
        // A name that is null is removed, as in a JSON merge patch.
        String name = request.arguments().has(NAME.name()) ? request.displayName(NAME, NAME_CHARS_MAX) : null;
        if (name == null && !request.has(IGNORED)) {
            throw ExtensionRequest.invalid("name or ignored is missing");
        }
        return edit(
                request, PatternEdit.update(id(request), name, request.has(IGNORED) ? request.flag(IGNORED) : null));
    }

    private ExtensionReply merge(ExtensionRequest request) {
        JsonNode ids = request.json(IDS);
        if (!ids.isArray()
                || ids.size() < 2
                || ids.size() > PatternEdit.PARTS_MAX
                || !ids.valueStream().allMatch(JsonNode::isTextual)) {
            throw ExtensionRequest.invalid(
                    "ids must be an array of 2 to " + PatternEdit.PARTS_MAX + " ids of patterns");
        }
        return edit(
                request,
                PatternEdit.merge(ids.valueStream()
                        .map(id -> StoredPatternReader.checkId(id.textValue()))
                        .toList()));
    }

    /** Splits a pattern by the values of its n-th wildcard. Without the variable argument, undoes a merge instead. */
    private ExtensionReply split(ExtensionRequest request) {
        int variable = (int) request.integer(VARIABLE, 0, VARIABLE.min(), VARIABLE_INDEX_MAX);
        return edit(
                request, variable == 0 ? PatternEdit.undoMerge(id(request)) : PatternEdit.split(id(request), variable));
    }

    private ExtensionReply edit(ExtensionRequest request, PatternEdit edit) {
        LogProjectRooms rooms = rooms(request);
        boolean applied = rooms.sendControlMessageAndWait(MiningControlMessage.EDIT, edit.toJson(), APPLY_TIMEOUT);
        // This also rejects an unknown id when no worker is running.
        ObjectNode details = details(rooms, edit.ids().getFirst());
        if (!request.caller().hasPermission(Permission.READ, rooms.project())) {
            details.removeAll();
        }
        return applied ? ExtensionReply.of(details.put("applied", true)) : pending();
    }

    private static ExtensionReply pending() {
        return ExtensionReply.of(202, Map.of("applied", false));
    }

    /**
     * Makes the worker derive the patterns again from the stored records. The checkpoint's remineOffset is negative
     * once it has finished.
     */
    private ExtensionReply remine(ExtensionRequest request) {
        LogProjectRooms rooms = rooms(request);
        String mode = request.flag(LogPatternDescriptors.RESET_COUNTS) ? MiningControlMessage.RESET_COUNTS : "";
        boolean applied = rooms.sendControlMessageAndWait(
                        MiningControlMessage.REMINE, mode.getBytes(StandardCharsets.UTF_8), APPLY_TIMEOUT)
                && rooms.awaitCheckpoint(checkpoint -> checkpoint.remineOffset() < 0, APPLY_TIMEOUT)
                                .remineOffset()
                        < 0;
        return applied ? ExtensionReply.of(Map.of("applied", true)) : pending();
    }
}
