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
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists, shows and edits patterns. The worker applies each edit, in order with the lines. Thread-safe. */
public final class LogPatternCommands {
    /** For the worker. After it, the answer is 202. */
    private static final Duration WAIT = Duration.ofSeconds(3);

    private static final int NAME_CHARS_MAX = 200;
    private static final int VARIABLE_MAX = 60;

    private static final ListQuerySchema<Classified> FIELDS = ListQuerySchema.<Classified>of(
                    "id", each -> each.summary().id())
            .text("template", each -> each.summary().template())
            .text("name", each -> each.summary().name())
            .integer("count", each -> each.summary().count())
            .time(
                    "first_seen_ms",
                    each -> Objects.requireNonNullElse(each.summary().firstSeenMs(), 0L))
            .time(
                    "last_seen_ms",
                    each -> Objects.requireNonNullElse(each.summary().lastSeenMs(), 0L))
            .ranked("severity", PatternSummary.LEVELS, each -> each.summary().severity())
            .flag("ignored", each -> each.summary().ignored())
            .flag("merged", each -> each.summary().merged())
            .integer("split_variable", each -> each.summary().splitVariable())
            .text("split_from", each -> each.summary().splitFrom())
            .ranked(
                    "category",
                    LogErrorCategory.TEXTS,
                    each -> each.brief().category().text())
            .ranked(
                    "class_severity",
                    LogErrorSeverity.TEXTS,
                    each -> each.brief().severity().text())
            .share("confidence", each -> each.brief().confidence())
            .searching("template", "name")
            .orderedBy("count", true);

    private final LogProjectStore store;
    private final CachingPatternClassifier classes;

    public LogPatternCommands(LogProjectStore store) {
        this.store = store;
        this.classes = new CachingPatternClassifier(store);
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
                .details(id, classes.of(rooms.project()).andThen(each -> each.toJson(true)));
    }

    /** No level has the name of a classified severity, so the values tell which of the two a filter on severity means. */
    private static void renameSeverityFilters(ObjectNode arguments) {
        for (Map.Entry<String, JsonNode> each : List.copyOf(arguments.properties())) {
            JsonNode value = each.getValue().isArray() ? each.getValue().path(0) : each.getValue();
            String first = value.asText().split(",", -1)[0].toLowerCase(Locale.ROOT);
            String name = each.getKey();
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
                .anyMatch(each ->
                        each.getKey().startsWith("ignored") && !each.getValue().isNull());
        Stream<Classified> rows = new StoredPatternReader(rooms).sampled().map(classes.of(rooms.project()));
        ExtensionReply.Value reply = FIELDS.answer(
                request, rows.filter(each -> asksForIgnored || !each.summary().ignored()), each -> each.toJson(false));
        reply.metadata()
                .put("evicted_patterns", checkpoint.evictedPatterns())
                .put("remined_until_ms", reminedUntil(rooms, checkpoint));
        return reply;
    }

    /** When the next record to be mined again was received; null unless that is going on. Offsets have gaps, so they give no share. */
    private static @Nullable Long reminedUntil(LogProjectRooms rooms, MiningCheckpoint checkpoint) {
        if (checkpoint.remineOffset() < 0) {
            return null;
        }
        return rooms.records()
                .first(From.offset(checkpoint.remineOffset()))
                .map(LogProjectRooms::receivedMillis)
                .orElse(null);
    }

    private ExtensionReply update(ExtensionRequest request) {
        // A name that is null is removed, as in a JSON merge patch.
        String name = request.arguments().has(NAME.name()) ? request.name(NAME, NAME_CHARS_MAX) : null;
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
                        .map(each -> StoredPatternReader.checkId(each.textValue()))
                        .toList()));
    }

    private ExtensionReply split(ExtensionRequest request) {
        int variable = (int) request.integer(VARIABLE, 0, VARIABLE.min(), VARIABLE_MAX);
        return edit(
                request, variable == 0 ? PatternEdit.undoMerge(id(request)) : PatternEdit.split(id(request), variable));
    }

    private ExtensionReply edit(ExtensionRequest request, PatternEdit edit) {
        LogProjectRooms rooms = rooms(request);
        boolean applied = rooms.control(MiningControlMessage.EDIT, edit.toJson(), WAIT);
        // Without a worker, a wrong id is refused here.
        ObjectNode details = details(rooms, edit.ids().getFirst());
        if (!request.caller().may(Permission.READ, rooms.project())) {
            details.removeAll();
        }
        return applied ? ExtensionReply.of(details.put("applied", true)) : pending();
    }

    private static ExtensionReply pending() {
        return ExtensionReply.of(202, Map.of("applied", false));
    }

    private ExtensionReply remine(ExtensionRequest request) {
        LogProjectRooms rooms = rooms(request);
        boolean applied = rooms.control(MiningControlMessage.REMINE, new byte[0], WAIT)
                && rooms.awaitCheckpoint(each -> each.remineOffset() < 0, WAIT).remineOffset() < 0;
        return applied ? ExtensionReply.of(Map.of("applied", true)) : pending();
    }
}
