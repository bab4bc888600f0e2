package io.synap.server.control.admin;

import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaStatus;
import io.synap.replication.replica.ReplicationLag;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.cluster.replica.ReplicationStatusReport;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import java.util.Locale;

/** Handlers for replication commands. Confined to one event loop. */
final class ReplicationHandlers {
    private static final double MILLIS_PER_SECOND = 1000;

    private final ReplicationAdmin replication;

    ReplicationHandlers(ReplicationAdmin replication) {
        this.replication = replication;
    }

    void register(CommandRegistry registry) {
        registry.add(ClusterDescriptors.REPLICATION_INFO, this::info)
                .add(ClusterDescriptors.REPLICATION_FOLLOW, this::follow)
                .add(ClusterDescriptors.REPLICATION_PROMOTE, this::promote);
    }

    /** Returns the server's role, its primary and its replicas. */
    private void info(CommandCall call) {
        ReplicationStatusReport state = replication.state();
        ResultEncoder out = call.out().beginObject();
        out.name("role").text(lowerCaseName(state.role()));
        ReplicationHistory history = state.history();
        out.name("history").text(history == null ? "" : history.id().toString());
        out.name("operations").number(state.operations());
        out.name("port").number(state.port());
        PrimaryStatus primary = state.primary();
        if (primary != null) {
            write(out.name("primary"), primary, state.primaryPorts());
        }
        out.name("replicas").beginArray();
        state.replicas().forEach(replica -> write(out, replica));
        out.endArray().endObject();
    }

    private static void write(ResultEncoder out, PrimaryStatus primary, ClientPorts ports) {
        out.beginObject().name("address").text(primary.address());
        write(out, ports);
        out.name("stage").text(lowerCaseName(primary.stage()));
        out.name("problem").text(primary.problem());
        out.name("copied_bytes").number(primary.copiedBytes());
        out.name("copy_bytes").number(primary.copyBytes());
        if (primary.silentMillis() >= 0) {
            out.name("silent_seconds").fraction(primary.silentMillis() / MILLIS_PER_SECOND);
        }
        out.endObject();
    }

    private static void write(ResultEncoder out, ReplicaStatus replica) {
        out.beginObject().name("name").text(replica.name());
        out.name("address").text(replica.address());
        write(out, replica.clientPorts());
        out.name("stage").text(lowerCaseName(replica.stage()));
        out.name("operations").number(replica.operations());
        out.name("lag").beginObject();
        write(out.name("applied"), replica.applied());
        write(out.name("synced"), replica.synced());
        out.endObject().name("silent_seconds").fraction(replica.silentMillis() / MILLIS_PER_SECOND);
        out.endObject();
    }

    private static void write(ResultEncoder out, ClientPorts ports) {
        out.name("http_port").number(ports.http());
        out.name("resp_port").number(ports.resp());
    }

    private static void write(ResultEncoder out, ReplicationLag lag) {
        out.beginObject().name("operations").number(lag.operations());
        out.name("bytes").number(lag.bytes());
        out.name("seconds").fraction(lag.millis() / MILLIS_PER_SECOND).endObject();
    }

    private static String lowerCaseName(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /** Makes the server a replica. The response is sent before the server restarts. */
    private void follow(CommandCall call) {
        JsonObjectReader fields = call.payload();
        call.await(
                replication.follow(fields.text(ClusterDescriptors.ADDRESS), fields.flag(ClusterDescriptors.REPLACE)),
                changed -> writeRoleChange(call, ReplicationRole.REPLICA, changed));
    }

    /** Makes the server a primary. */
    private void promote(CommandCall call) {
        call.await(replication.promote(), changed -> writeRoleChange(call, ReplicationRole.PRIMARY, changed));
    }

    private static void writeRoleChange(CommandCall call, ReplicationRole role, boolean changed) {
        call.out().beginObject().name("role").text(lowerCaseName(role));
        call.out().name("changed").flag(changed).endObject();
    }
}
