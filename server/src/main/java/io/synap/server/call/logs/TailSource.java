package io.synap.server.call.logs;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Right;
import io.synap.analysis.loki.LokiApi;
import io.synap.analysis.loki.LokiTail;
import io.synap.analysis.store.ProjectRooms;
import io.synap.analysis.tail.TailCursor;
import io.synap.analysis.tail.Tails;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.Closing;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.LivePath;
import io.synap.server.call.LiveSource;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.call.stream.StreamFamily;
import io.synap.server.command.LogCatalogue;
import io.synap.server.command.Shape;
import io.synap.server.node.Access;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
import io.synap.server.value.Parameters;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Opens live tails of projects. The start is fixed here, so a tail misses nothing after its answer. Confined to one event loop. */
public final class TailSource implements LiveSource {
    private static final String COMMAND = "logs.subscribe";
    private static final Shape ARGUMENTS = Shape.of(LogCatalogue.TAIL_QUERY);

    private static final Shape LOKI_ARGUMENTS = Shape.of(LokiTail.ARGUMENTS);

    private final LogService service;
    private final StreamFamily rooms;
    private final Access access;
    private final NativeText name = new NativeText();

    /** Adds its commands to the registry. */
    public TailSource(LogService service, StreamFamily rooms, Access access, CommandRegistry commands) {
        this.service = service;
        this.rooms = rooms;
        this.access = access;
        commands.add(COMMAND, call -> call.live().subscribe(call, this)).add("logs.unsubscribe", Closing::leave);
    }

    public List<LivePath> livePaths() {
        String path = LogCommand.PROJECT + "/logs/stream";
        String about = "The records of a project as they arrive.";
        return List.of(
                LivePath.events(COMMAND, path, LogCatalogue.TAIL_QUERY, about, this),
                LivePath.webSocket(COMMAND, path, LogCatalogue.TAIL_QUERY, about, this),
                new ForLoki(true).path(),
                new ForLoki(false).path());
    }

    @Override
    public long shards(Parameters arguments) {
        return 1L << LogService.SHARD;
    }

    @Override
    public LiveSubscription open(CommandCall call, Outlet outlet) {
        service.ensureEnabled();
        call.name(0, name, "project");
        String project = new String(name.toArray(), StandardCharsets.UTF_8);
        LogCaller.require(call.identity(), Right.READ, project);
        ObjectNode filters = JsonNodeFactory.instance.objectNode();
        LogCalls.copy(call.arguments().fields(), ARGUMENTS, filters);
        String cursor = filters.path("cursor").asText("");
        TailCursor resumed = cursor.isEmpty() ? null : TailCursor.parse(cursor);
        String from = filters.path("from").asText("");
        ObjectNode start = JsonNodeFactory.instance.objectNode();
        if (resumed != null) {
            start.put("cursor", resumed.ofRoom());
        } else if (!Set.of("", "next").contains(from)) {
            start.put("time", from);
        }
        StreamFamily.Start found = start(project, start);
        int index = resumed != null && found.recovered() ? resumed.index() : 0;
        return new TailSubscription(
                service.tails(),
                outlet,
                access,
                new TailSubscription.Start(
                        project,
                        filters.remove(List.of("cursor", "from")),
                        new TailCursor(found.epoch(), found.offset(), index),
                        found.recovered(),
                        null));
    }

    /** The tail of Loki's API. */
    private final class ForLoki implements LiveSource {
        private final boolean inPath;

        ForLoki(boolean inPath) {
            this.inPath = inPath;
        }

        LivePath path() {
            String about = "The lines of a LogQL query as they arrive, in the messages of Loki.";
            String query = LokiTail.ARGUMENTS + (inPath ? "" : " project?:string");
            return LivePath.webSocket(COMMAND, (inPath ? LogCommand.PROJECT : "") + LokiTail.PATH, query, about, this);
        }

        @Override
        public long shards(Parameters arguments) {
            return TailSource.this.shards(arguments);
        }

        @Override
        public LiveSubscription open(CommandCall call, Outlet outlet) {
            service.ensureEnabled();
            String project = project(call);
            LogCaller.require(call.identity(), Right.READ, project);
            ObjectNode arguments = JsonNodeFactory.instance.objectNode();
            LogCalls.copy(call.arguments().fields(), LOKI_ARGUMENTS, arguments);
            LokiTail request = new LokiTail(arguments, call.upgradeHeader(LokiApi.FLAGS), Instant.now());
            ObjectNode none = arguments.objectNode();
            StreamFamily.Start found = start(project, none);
            TailCursor cursor = new TailCursor(found.epoch(), found.offset(), 0);
            return new TailSubscription(
                    service.tails(), outlet, access, new TailSubscription.Start(project, none, cursor, true, request));
        }

        private String project(CommandCall call) {
            if (!inPath && !call.arguments().has("project")) {
                return LokiApi.project(call.upgradeHeader("x-scope-orgid"));
            }
            call.name(0, name, "project");
            return new String(name.toArray(), StandardCharsets.UTF_8);
        }
    }

    private StreamFamily.Start start(String project, ObjectNode arguments) {
        try {
            return rooms.start(ProjectRooms.RECORDS + project, Fields.of(arguments));
        } catch (SynapException refused) {
            if (refused.code() == ErrorCode.INVALID_ARGUMENT) {
                throw Fields.invalid("'from' must be first, next, milliseconds since 1970 or a time of ISO 8601");
            }
            throw refused.code() == ErrorCode.ROOM_NOT_FOUND ? Tails.notFound(Fields.shorten(project)) : refused;
        }
    }
}
