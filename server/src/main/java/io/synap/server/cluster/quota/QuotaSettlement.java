package io.synap.server.cluster.quota;

import io.synap.replication.replica.ReplicationSecret;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Task;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.quota.ClusterQuotas;
import io.synap.server.core.quota.QuotaLedger;
import io.synap.server.core.quota.RateLimitSettings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the rate limit tokens that clients have spent on this node, and debits the tokens that other nodes publish.
 * Thread-safe. It reports on its own thread, so no request waits for the grid. A client appears on the grid only as an
 * HMAC of its name.
 */
public final class QuotaSettlement implements MetricSource, AutoCloseable {
    /** The topic for the general rate class. A change of the report format requires different topics. */
    public static final String GENERAL_TOPIC = "quota.general";

    private static final String AI_TOPIC = "quota.ai";
    private static final Logger LOG = LoggerFactory.getLogger(QuotaSettlement.class);

    private final ClusterGrid grid;
    private final ClusterQuotas quotas;
    private final List<ClusterGrid.Registration> consumers;
    private final Task reporter;
    private final LongAdder sent = new LongAdder();
    private final LongAdder dropped = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder malformed = new LongAdder();

    private QuotaSettlement(ClusterGrid grid, ClusterQuotas quotas, ClusterScheduler scheduler) {
        this.grid = grid;
        this.quotas = quotas;
        this.consumers = List.of(consume(GENERAL_TOPIC, quotas.general()), consume(AI_TOPIC, quotas.ai()));
        this.reporter = scheduler.repeatOnPlatformThread(
                "synap-quota", Duration.ofMillis(QuotaLedger.REPORT_MILLIS), this::report);
    }

    public static QuotaSettlement start(
            ClusterGrid grid, RateLimitSettings settings, ReplicationSecret secret, ClusterScheduler scheduler) {
        ClusterQuotas quotas = new ClusterQuotas(
                settings,
                client -> clientId(secret, client),
                () -> grid.others().size());
        return new QuotaSettlement(grid, quotas, scheduler);
    }

    /** The id under which the client with this account or address appears in reports. */
    public static long clientId(ReplicationSecret secret, String client) {
        return ByteBuffer.wrap(secret.proof("quota client", client.getBytes(StandardCharsets.UTF_8), new byte[0]))
                .getLong();
    }

    public ClusterQuotas quotas() {
        return quotas;
    }

    private ClusterGrid.Registration consume(String topic, QuotaLedger ledger) {
        return grid.consume(topic, (_, report) -> (ledger.settle(report) ? received : malformed).increment());
    }

    private void report() {
        publish(GENERAL_TOPIC, quotas.general().report());
        publish(AI_TOPIC, quotas.ai().report());
    }

    /**
     * Publishes a report, or drops it. It is never retried, so that the other side of a partition is not charged for it
     * later.
     */
    private void publish(String topic, byte[] report) {
        if (report.length == 0) {
            return;
        }
        try {
            (!grid.others().isEmpty() && grid.publish(topic, report) ? sent : dropped).increment();
        } catch (RuntimeException e) {
            dropped.increment();
            LOG.warn("a report of client quotas cannot be published", e);
        }
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "quota_buckets",
                "Cluster-wide token buckets on this node, one for each active client and rate class.",
                points -> points.add(quotas.general().size() + quotas.ai().size()));
        families.counter("quota_reports_total", "Reports of spent tokens between nodes, by result.", points -> {
            points.add(sent.sum(), "result", "sent");
            points.add(dropped.sum(), "result", "dropped");
            points.add(received.sum(), "result", "received");
            points.add(malformed.sum(), "result", "malformed");
        });
    }

    @Override
    public void close() {
        consumers.forEach(ClusterGrid.Registration::close);
        reporter.close();
    }
}
