package io.synap.server.call.logs;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Right;
import io.synap.analysis.report.AnalysisId;
import io.synap.analysis.report.Notice;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.LivePath;
import io.synap.server.call.LiveSource;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.call.stream.StreamFamily;
import io.synap.server.command.Shape;
import io.synap.server.value.Fields;
import io.synap.server.value.Parameters;
import java.util.List;

/** Opens subscriptions to the progress of analyses. Confined to one event loop. */
public final class ProgressSource implements LiveSource {
    private static final String COMMAND = "logs.subscribe_analyses";
    private static final String QUERY = "project?:string analysis_id?:string cursor?:string";
    private static final Shape ARGUMENTS = Shape.of(QUERY);

    private final LogService service;
    private final StreamFamily rooms;

    /** Adds its command to the registry. */
    public ProgressSource(LogService service, StreamFamily rooms, CommandRegistry commands) {
        this.service = service;
        this.rooms = rooms;
        commands.add(COMMAND, call -> call.live().subscribe(call, this));
    }

    public List<LivePath> livePaths() {
        String about = "The progress and the end of analyses.";
        return List.of(
                LivePath.webSocket(COMMAND, "/ws/analysis", QUERY, about, this),
                LivePath.events(COMMAND, "/api/v1/analyses/stream", QUERY, about, this));
    }

    @Override
    public long shards(Parameters arguments) {
        return 1L << LogService.SHARD;
    }

    @Override
    public LiveSubscription open(CommandCall call, Outlet outlet) {
        service.ensureEnabled();
        ObjectNode given = JsonNodeFactory.instance.objectNode();
        LogCalls.copy(call.arguments().fields(), ARGUMENTS, given);
        Parameters arguments = Fields.of(given);
        String project = arguments.textOrNull("project");
        String text = arguments.textOrNull("analysis_id");
        AnalysisId id =
                text == null ? null : project == null ? AnalysisId.parse(text) : AnalysisId.parse(text, project);
        project = id == null ? project : id.project();
        if (project != null) {
            LogCaller.require(call.identity(), Right.READ, project);
        }
        ObjectNode start = given.retain("cursor").put("from", "first");
        ProgressSubscription subscription = new ProgressSubscription(
                outlet, call.identity(), project, id, notices -> rooms.follow(Notice.ROOM, Fields.of(start), notices));
        subscription.follow();
        if (id != null) {
            subscription.tell(service.endOf(id));
        }
        return subscription;
    }
}
