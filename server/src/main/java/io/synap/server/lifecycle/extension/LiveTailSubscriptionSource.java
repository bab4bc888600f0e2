package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.descriptor.LogSearchDescriptors;
import io.synap.logs.descriptor.LokiDescriptors;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.query.loki.LokiTailRequest;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.tail.LiveTailCursor;
import io.synap.logs.query.tail.LiveTailService;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.UnsubscribeHandlers;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Opens live tails of projects. The start is fixed here, so a tail misses nothing after its answer. Confined to one event loop. */
public final class LiveTailSubscriptionSource implements ExtensionSubscriptionSource {

    private static final CommandSpec COMMAND = LogSearchDescriptors.SUBSCRIBE;
    private static final FieldSchema ARGUMENTS = LogSearchDescriptors.TAIL_QUERY;

    private static final FieldSchema ALL_QUERY = FieldSchema.of(ExtensionCommandFields.PROJECT.optional(), ARGUMENTS);
    private static final FieldSchema LOKI_ARGUMENTS = LokiDescriptors.LOKI_TAIL_QUERY;

    private final ExtensionHost service;
    private final StreamHandlerRegistry rooms;
    private final ShardAccessor access;
    private final NativeByteString name = new NativeByteString();

    /** Adds its commands to the registry. */
    public LiveTailSubscriptionSource(
            ExtensionHost service, StreamHandlerRegistry rooms, ShardAccessor access, CommandRegistry commands) {
        this.service = service;
        this.rooms = rooms;
        this.access = access;
        commands.add(COMMAND, call -> call.live().subscribe(call, this))
                .add(LogSearchDescriptors.UNSUBSCRIBE, UnsubscribeHandlers::leave);
    }

    public List<SubscriptionRoute> livePaths() {
        String path = ExtensionDescriptorFactory.PROJECT_PATH + "/logs/stream";
        String about = "The records of a project as they arrive.";
        return List.of(
                SubscriptionRoute.events(COMMAND, path, ARGUMENTS, about, this),
                SubscriptionRoute.webSocket(COMMAND, path, ARGUMENTS, about, this),
                SubscriptionRoute.events(
                        COMMAND,
                        "/api/v1/logs/stream",
                        ALL_QUERY,
                        "The records of all projects that the caller may read, as they arrive.",
                        new ForAll()),
                new ForLoki(true).path(),
                new ForLoki(false).path());
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        service.ensureEnabled();
        call.name(0, name, "project");
        String project = new String(name.toArray(), StandardCharsets.UTF_8);
        ExtensionCaller.require(call.identity(), Permission.READ, project);
        ObjectNode filters = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
        return open(project, filters, true, sink);
    }

    private SubscriptionHandle open(String project, ObjectNode filters, boolean isAlone, SubscriptionSink sink) {
        String cursor = filters.path("cursor").asText("");
        LiveTailCursor resumed = cursor.isEmpty() ? null : LiveTailCursor.parse(cursor);
        String from = filters.path("from").asText("");
        ObjectNode start = JsonNodeFactory.instance.objectNode();
        if (resumed != null) {
            start.put("cursor", resumed.ofRoom());
        } else if (!Set.of("", "next").contains(from)) {
            start.put("time", from);
        }
        StreamHandlerRegistry.Start found = start(project, start);
        int index = resumed != null && found.recovered() ? resumed.index() : 0;
        return new LiveTailSender(
                service.tails(),
                sink,
                access,
                new LiveTailSender.Start(
                        project,
                        filters.remove(List.of("cursor", "from")),
                        new LiveTailCursor(found.epoch(), found.offset(), index),
                        found.recovered(),
                        null,
                        isAlone));
    }

    /** The tail of all projects, or of the one in the query. */
    private final class ForAll implements ExtensionSubscriptionSource {

        @Override
        public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
            if (call.arguments().has("project")) {
                return LiveTailSubscriptionSource.this.open(call, sink);
            }
            service.ensureEnabled();
            ObjectNode filters = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
            if (filters.has("cursor")) {
                throw JsonObjectReader.invalid("only the tail of one project has a cursor; continue with 'from'");
            }
            String from = filters.path("from").asText("");
            if (!from.equals("first")) {
                long now = access.toWall(access.now());
                from = Long.toString(Set.of("", "next").contains(from) ? now : ListQuerySchema.millis("from", from));
            }
            var _ = LogRecordQuery.filter(filters.without("from"));
            ClientIdentity identity = call.identity();
            return new MultiProjectLiveTail(
                    service,
                    sink,
                    LogRecordQuery.projects(filters)
                            .and(project -> ExtensionCaller.may(identity, Permission.READ, project)),
                    from,
                    (project, start, part) -> LiveTailSubscriptionSource.this.open(
                            project, filters.deepCopy().put("from", start), false, part));
        }
    }

    /** The tail of Loki's API. */
    private final class ForLoki implements ExtensionSubscriptionSource {
        private final boolean inPath;

        ForLoki(boolean inPath) {
            this.inPath = inPath;
        }

        SubscriptionRoute path() {
            String about = "The lines of a LogQL query as they arrive, in the messages of Loki.";
            FieldSchema query = inPath ? LOKI_ARGUMENTS : LOKI_ARGUMENTS.and(ExtensionCommandFields.PROJECT.optional());
            return SubscriptionRoute.webSocket(
                    COMMAND,
                    (inPath ? ExtensionDescriptorFactory.PROJECT_PATH : "") + LokiTailRequest.PATH,
                    query,
                    about,
                    this);
        }

        @Override
        public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
            service.ensureEnabled();
            String project = project(call);
            ExtensionCaller.require(call.identity(), Permission.READ, project);
            ObjectNode arguments = ExtensionDispatcher.copy(call.arguments().fields(), LOKI_ARGUMENTS);
            LokiTailRequest request = new LokiTailRequest(arguments, call.upgradeHeader(LokiApi.FLAGS), Instant.now());
            ObjectNode none = arguments.objectNode();
            StreamHandlerRegistry.Start found = start(project, none);
            LiveTailCursor cursor = new LiveTailCursor(found.epoch(), found.offset(), 0);
            return new LiveTailSender(
                    service.tails(),
                    sink,
                    access,
                    new LiveTailSender.Start(project, none, cursor, true, request, true));
        }

        private String project(CommandCall call) {
            if (!inPath && !call.arguments().has("project")) {
                return LokiApi.project(call.upgradeHeader("x-scope-orgid"));
            }
            call.name(0, name, "project");
            return new String(name.toArray(), StandardCharsets.UTF_8);
        }
    }

    /** @throws SynapException PROJECT_NOT_FOUND, INVALID_ARGUMENT */
    StreamHandlerRegistry.Start start(String project, ObjectNode arguments) {
        try {
            return rooms.start(LogProjectRooms.RECORDS + project, JsonObjectReader.of(arguments));
        } catch (SynapException refused) {
            if (refused.code() == ErrorCode.INVALID_ARGUMENT) {
                throw JsonObjectReader.invalid(
                        "'from' must be first, next, milliseconds since 1970 or a time of ISO 8601");
            }
            throw refused.code() == ErrorCode.ROOM_NOT_FOUND
                    ? LiveTailService.notFound(JsonObjectReader.shorten(project))
                    : refused;
        }
    }
}
