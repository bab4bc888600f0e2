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

/**
 * Opens live tails of log projects. The start position is resolved before the response is sent, so a tail misses no
 * later record. Confined to one event loop.
 */
public final class LiveTailSubscriptionSource implements ExtensionSubscriptionSource {

    private static final CommandSpec COMMAND = LogSearchDescriptors.SUBSCRIBE;
    private static final FieldSchema ARGUMENTS = LogSearchDescriptors.TAIL_QUERY;

    private static final FieldSchema ALL_PROJECTS_ARGUMENTS =
            FieldSchema.of(ExtensionCommandFields.PROJECT.optional(), ARGUMENTS);
    private static final FieldSchema LOKI_ARGUMENTS = LokiDescriptors.LOKI_TAIL_QUERY;

    private final ExtensionHost host;
    private final StreamHandlerRegistry rooms;
    private final ShardAccessor access;
    private final NativeByteString projectNameBuffer = new NativeByteString();

    /** Adds its commands to the registry. */
    public LiveTailSubscriptionSource(
            ExtensionHost host, StreamHandlerRegistry rooms, ShardAccessor access, CommandRegistry commands) {
        this.host = host;
        this.rooms = rooms;
        this.access = access;
        commands.add(COMMAND, call -> call.subscriberSession().subscribe(call, this))
                .add(LogSearchDescriptors.UNSUBSCRIBE, UnsubscribeHandlers::leave);
    }

    public List<SubscriptionRoute> subscriptionRoutes() {
        String path = ExtensionDescriptorFactory.PROJECT_PATH + "/logs/stream";
        String description = "The records of a project as they arrive.";
        return List.of(
                SubscriptionRoute.events(COMMAND, path, ARGUMENTS, description, this),
                SubscriptionRoute.webSocket(COMMAND, path, ARGUMENTS, description, this),
                SubscriptionRoute.events(
                        COMMAND,
                        "/api/v1/logs/stream",
                        ALL_PROJECTS_ARGUMENTS,
                        "The records of all projects that the caller may read, as they arrive.",
                        new AllProjectsSource()),
                new LokiSource(true).route(),
                new LokiSource(false).route());
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        host.ensureEnabled();
        call.name(0, projectNameBuffer, "project");
        String project = new String(projectNameBuffer.toArray(), StandardCharsets.UTF_8);
        ExtensionCaller.authorizeSubscription(call, project);
        ObjectNode filters = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
        return openProjectTail(project, filters, /* isSingleProject= */ true, sink);
    }

    private SubscriptionHandle openProjectTail(
            String project, ObjectNode filters, boolean isSingleProject, SubscriptionSink sink) {
        // A cursor takes precedence over "from", which is "first", "next" (the default) or a time.
        String cursor = filters.path("cursor").asText("");
        LiveTailCursor resumed = cursor.isEmpty() ? null : LiveTailCursor.parse(cursor);
        String from = filters.path("from").asText("");
        ObjectNode start = JsonNodeFactory.instance.objectNode();
        if (resumed != null) {
            start.put("cursor", resumed.roomCursor());
        } else if (!Set.of("", "next").contains(from)) {
            start.put("time", from);
        }
        StreamHandlerRegistry.Start position = resolveStart(project, start);
        // One stream event holds several records. The cursor's index within that event applies only if the event still
        // exists.
        int index = resumed != null && position.recovered() ? resumed.index() : 0;
        return new LiveTailSender(
                host.liveTailService(),
                sink,
                access,
                new LiveTailSender.Start(
                        project,
                        filters.remove(List.of("cursor", "from")),
                        new LiveTailCursor(position.epoch(), position.offset(), index),
                        position.recovered(),
                        null,
                        isSingleProject));
    }

    /** Tails all projects, or only the project that the query names. */
    private final class AllProjectsSource implements ExtensionSubscriptionSource {

        @Override
        public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
            if (call.arguments().has("project")) {
                return LiveTailSubscriptionSource.this.open(call, sink);
            }
            host.ensureEnabled();
            ObjectNode filters = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
            if (filters.has("cursor")) {
                throw JsonObjectReader.invalid("only the tail of one project has a cursor; continue with 'from'");
            }
            String from = filters.path("from").asText("");
            if (!from.equals("first")) {
                long now = access.toWall(access.now());
                from = Long.toString(
                        Set.of("", "next").contains(from) ? now : ListQuerySchema.parseMillis("from", from));
            }
            // Only validates the filters.
            var _ = LogRecordQuery.compileRecordFilter(filters.without("from"));
            ClientIdentity identity = call.identity();
            return new MultiProjectLiveTail(
                    host,
                    sink,
                    LogRecordQuery.compileProjectFilter(filters)
                            .and(project -> ExtensionCaller.hasProjectPermission(identity, Permission.READ, project)),
                    from,
                    (project, start, projectSink) -> LiveTailSubscriptionSource.this.openProjectTail(
                            project, filters.deepCopy().put("from", start), /* isSingleProject= */ false, projectSink));
        }
    }

    /** The tail of Loki's API. */
    private final class LokiSource implements ExtensionSubscriptionSource {
        private final boolean isProjectInPath;

        LokiSource(boolean isProjectInPath) {
            this.isProjectInPath = isProjectInPath;
        }

        SubscriptionRoute route() {
            String description = "The lines of a LogQL query as they arrive, in Loki's message format.";
            FieldSchema query =
                    isProjectInPath ? LOKI_ARGUMENTS : LOKI_ARGUMENTS.and(ExtensionCommandFields.PROJECT.optional());
            return SubscriptionRoute.webSocket(
                    COMMAND,
                    (isProjectInPath ? ExtensionDescriptorFactory.PROJECT_PATH : "") + LokiTailRequest.PATH,
                    query,
                    description,
                    this);
        }

        @Override
        public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
            host.ensureEnabled();
            String project = project(call);
            ExtensionCaller.authorizeSubscription(call, project);
            ObjectNode arguments = ExtensionDispatcher.copy(call.arguments().fields(), LOKI_ARGUMENTS);
            LokiTailRequest request = new LokiTailRequest(arguments, call.upgradeHeader(LokiApi.FLAGS), Instant.now());
            ObjectNode noFilters = arguments.objectNode();
            StreamHandlerRegistry.Start position = resolveStart(project, noFilters);
            LiveTailCursor cursor = new LiveTailCursor(position.epoch(), position.offset(), 0);
            return new LiveTailSender(
                    host.liveTailService(),
                    sink,
                    access,
                    new LiveTailSender.Start(
                            project, noFilters, cursor, /* recovered= */ true, request, /* isSingleProject= */ true));
        }

        private String project(CommandCall call) {
            if (!isProjectInPath && !call.arguments().has("project")) {
                return LokiApi.project(call.upgradeHeader("x-scope-orgid"));
            }
            call.name(0, projectNameBuffer, "project");
            return new String(projectNameBuffer.toArray(), StandardCharsets.UTF_8);
        }
    }

    /**
     * Resolves a {@code cursor} or {@code time} argument to a position in the project's record stream. The result's
     * {@code recovered()} tells whether all records after the cursor are still retained.
     *
     * @throws SynapException PROJECT_NOT_FOUND, INVALID_ARGUMENT
     */
    StreamHandlerRegistry.Start resolveStart(String project, ObjectNode arguments) {
        try {
            return rooms.start(LogProjectRooms.RECORDS + project, JsonObjectReader.of(arguments));
        } catch (SynapException e) {
            if (e.code() == ErrorCode.INVALID_ARGUMENT) {
                throw JsonObjectReader.invalid(
                        "'from' must be first, next, milliseconds since 1970 or a time of ISO 8601");
            }
            throw e.code() == ErrorCode.ROOM_NOT_FOUND
                    ? LiveTailService.notFound(JsonObjectReader.shorten(project))
                    : e;
        }
    }
}
