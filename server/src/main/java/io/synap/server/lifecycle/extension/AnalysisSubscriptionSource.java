package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.analysis.report.AnalysisId;
import io.synap.logs.analysis.report.AnalysisStatusEvent;
import io.synap.logs.descriptor.LogAnalysisDescriptors;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import java.util.List;

/** Opens subscriptions to the progress of analyses. Confined to one event loop. */
public final class AnalysisSubscriptionSource implements ExtensionSubscriptionSource {
    private static final CommandSpec COMMAND = LogAnalysisDescriptors.SUBSCRIBE_ANALYSES;
    private static final FieldSchema ARGUMENTS = LogAnalysisDescriptors.PROGRESS_QUERY;

    private final ExtensionHost service;
    private final StreamHandlerRegistry rooms;

    /** Adds its command to the registry. */
    public AnalysisSubscriptionSource(ExtensionHost service, StreamHandlerRegistry rooms, CommandRegistry commands) {
        this.service = service;
        this.rooms = rooms;
        commands.add(COMMAND, call -> call.live().subscribe(call, this));
    }

    public List<SubscriptionRoute> livePaths() {
        String about = "The progress and the end of analyses.";
        return List.of(
                SubscriptionRoute.webSocket(COMMAND, "/ws/analysis", ARGUMENTS, about, this),
                SubscriptionRoute.events(COMMAND, "/api/v1/analyses/stream", ARGUMENTS, about, this));
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        service.ensureEnabled();
        ObjectNode given = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
        RequestParameters arguments = JsonObjectReader.of(given);
        String project = arguments.textOrNull("project");
        String text = arguments.textOrNull("analysis_id");
        AnalysisId id =
                text == null ? null : project == null ? AnalysisId.parse(text) : AnalysisId.parse(text, project);
        project = id == null ? project : id.project();
        if (project != null) {
            ExtensionCaller.require(call.identity(), Permission.READ, project);
        }
        ObjectNode start = given.retain("cursor").put("from", "first");
        AnalysisProgressSubscription subscription = new AnalysisProgressSubscription(
                sink,
                call.identity(),
                project,
                id,
                notices -> rooms.follow(AnalysisStatusEvent.ROOM, JsonObjectReader.of(start), notices));
        subscription.follow();
        if (id != null) {
            subscription.tell(service.endOf(id));
        }
        return subscription;
    }
}
