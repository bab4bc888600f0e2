package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.analysis.report.AnalysisId;
import io.synap.logs.analysis.report.AnalysisStatusEvent;
import io.synap.logs.descriptor.LogAnalysisDescriptors;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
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

    private final ExtensionHost host;
    private final StreamHandlerRegistry rooms;

    /** Adds its command to the registry. */
    public AnalysisSubscriptionSource(ExtensionHost host, StreamHandlerRegistry rooms, CommandRegistry commands) {
        this.host = host;
        this.rooms = rooms;
        commands.add(COMMAND, call -> call.subscriberSession().subscribe(call, this));
    }

    public List<SubscriptionRoute> subscriptionRoutes() {
        String description = "The progress and the end of analyses.";
        return List.of(
                SubscriptionRoute.webSocket(COMMAND, "/ws/analysis", ARGUMENTS, description, this),
                SubscriptionRoute.events(COMMAND, "/api/v1/analyses/stream", ARGUMENTS, description, this));
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        host.ensureEnabled();
        ObjectNode fields = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
        RequestParameters arguments = JsonObjectReader.of(fields);
        String project = arguments.textOrNull("project");
        String idText = arguments.textOrNull("analysis_id");
        AnalysisId id =
                idText == null ? null : project == null ? AnalysisId.parse(idText) : AnalysisId.parse(idText, project);
        project = id == null ? project : id.project();
        if (project != null) {
            ExtensionCaller.authorizeSubscription(call, project);
        }
        ObjectNode start = fields.retain("cursor").put("from", "first");
        AnalysisProgressSubscription subscription = new AnalysisProgressSubscription(
                sink,
                call.renewableIdentity(),
                project,
                id,
                statusSink -> rooms.follow(AnalysisStatusEvent.ROOM, JsonObjectReader.of(start), statusSink));
        subscription.subscribe();
        if (id != null) {
            subscription.sendFinalStatus(host.loadFinalStatus(id));
        }
        return subscription;
    }
}
