package io.synap.server.control.admin;

import io.synap.server.cluster.promotion.PromotionJson;
import io.synap.server.cluster.promotion.PromotionPlan;
import io.synap.server.cluster.promotion.ReplicaPromotion;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import java.util.Locale;
import java.util.concurrent.CompletionStage;

/** The handler for the steps of {@code cluster promote}. Confined to one event loop. */
final class PromotionHandlers {
    private static final int SOURCES_MAX = 256;

    private final ServerAdmin admin;

    PromotionHandlers(ServerAdmin admin) {
        this.admin = admin;
    }

    void register(CommandRegistry registry) {
        registry.add(ClusterDescriptors.REPLICATION_PROMOTE_GROUP, this::promoteGroup);
    }

    private void promoteGroup(CommandCall call) {
        call.await(
                runStep(call.payload()),
                status -> call.out()
                        .beginObject()
                        .name("stage")
                        .text(status.stage().name().toLowerCase(Locale.ROOT))
                        .name("report")
                        .text(status.report())
                        .endObject());
    }

    private CompletionStage<ReplicaPromotion.Status> runStep(JsonObjectReader fields) {
        return switch (fields.text(ClusterDescriptors.PROMOTION_STEP)) {
            case "inspect" -> admin.promotion().inspect();
            case "check" -> admin.promotion().check(fields.text(ClusterDescriptors.NODE));
            case "detach" -> admin.promotion().detach();
            case "fetch" ->
                admin.promotion().fetchHistory(fields.texts(ClusterDescriptors.HISTORY_SOURCES, SOURCES_MAX));
            case "commit" ->
                admin.promotion()
                        .commit(PromotionJson.decode(
                                fields.text(ClusterDescriptors.PROMOTION_PLAN), PromotionPlan.class));
            default -> throw JsonObjectReader.invalid("'step' must be inspect, check, detach, fetch or commit");
        };
    }
}
