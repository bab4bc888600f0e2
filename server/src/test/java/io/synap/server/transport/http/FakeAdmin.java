package io.synap.server.transport.http;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.backup.BackupCoordinator;
import io.synap.server.cluster.erasure.ErasureReport;
import io.synap.server.cluster.membership.ClusterAdmin;
import io.synap.server.cluster.promotion.ReplicaPromotion;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.cluster.replica.StubReplicationAdmin;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.security.OperationRequester;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A minimal fake of the server's administrative interface. */
final class FakeAdmin implements ServerAdmin {
    volatile Readiness readiness = Readiness.READY;
    volatile String metrics = "# TYPE up gauge\nup 1\n";

    @Override
    public String version() {
        return "1.2.3";
    }

    @Override
    public long uptimeMillis() {
        return 5;
    }

    @Override
    public Readiness readiness() {
        return readiness;
    }

    @Override
    public Map<String, Object> info(String section) {
        return section.isEmpty() || section.equals("server")
                ? Map.of("server", Map.of("threads", 2, "role", "primary"))
                : Map.of();
    }

    @Override
    public KvCounts kvCounts() {
        return new KvCounts(4, 3, 2, 3, 1);
    }

    @Override
    public CompletionStage<Page> scrape(String accept) {
        return CompletableFuture.supplyAsync(() -> new Page("text/plain; version=0.0.4; charset=utf-8", metrics));
    }

    @Override
    public CompletionStage<String> backup(String name, OperationRequester requester) {
        return CompletableFuture.completedFuture("backed up as " + name);
    }

    @Override
    public CompletionStage<Void> snapshotNow(OperationRequester requester) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public <T> CompletionStage<T> sendClusterBackup(Function<BackupCoordinator.Writer, T> transport) {
        throw new SynapException(ErrorCode.NOT_SUPPORTED);
    }

    @Override
    public CompletionStage<ErasureReport> erase(OperationRequester requester) {
        return CompletableFuture.completedFuture(new ErasureReport(List.of("fake"), List.of()));
    }

    @Override
    public List<Map<String, Object>> settings() {
        return List.of(Map.of(
                "name",
                "http.port",
                "value",
                "0",
                "source",
                "default",
                "live",
                false,
                "default",
                "0",
                "allowed",
                "a number",
                "description",
                "Port."));
    }

    @Override
    public CompletionStage<List<Map<String, Object>>> reloadSettings() {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletionStage<Void> changeSetting(String name, String value) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public List<Map<String, Object>> slowLog() {
        return List.of();
    }

    @Override
    public void resetSlowLog() {}

    @Override
    public ReplicationAdmin replication() {
        return new StubReplicationAdmin();
    }

    @Override
    public List<String> memberAddresses() {
        return List.of();
    }

    @Override
    public ReplicaPromotion promotion() {
        throw new SynapException(ErrorCode.NOT_SUPPORTED);
    }

    @Override
    public ClusterAdmin cluster() {
        throw new SynapException(ErrorCode.NOT_SUPPORTED);
    }

    @Override
    public List<Map<String, Object>> clients() {
        return List.of(Map.of("protocol", "other", "id", 7));
    }
}
