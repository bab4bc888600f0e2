package io.synap.server.cluster.grid.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import io.github.bucket4j.Bucket;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One address of the clustered event bus, on a Vert.x instance that serves no client. {@link #publish} is thread-safe; one thread
 * calls the other methods, and blocks.
 */
final class ClusteredBus {
    static final String ADDRESS = "synap";

    private static final Logger LOG = LoggerFactory.getLogger(ClusteredBus.class);
    private static final long START_SECONDS_MAX = 60;
    private static final long CALL_SECONDS_MAX = 3;

    /** Vert.x buffers for a stalled node until a ping fails, so this rate and the ping interval bound its buffer. */
    private static final long BYTES_PER_SECOND_MAX = 1 << 20;

    private static final long PING_MILLIS = 5_000;
    private static final int OVERHEAD_BYTES = 256;

    private final HazelcastClusterManager manager;
    private final Vertx vertx;
    private final Context context;
    private final Consumer<byte[]> receiver;
    private final Bucket bandwidth = Bucket.builder()
            .withNanosecondPrecision()
            .addLimit(limit ->
                    limit.capacity(BYTES_PER_SECOND_MAX).refillGreedy(BYTES_PER_SECOND_MAX, Duration.ofSeconds(1)))
            .build();
    private MessageConsumer<Object> consumer;

    ClusteredBus(HazelcastInstance hazelcast, InetAddress host, int port, Consumer<byte[]> receiver)
            throws IOException {
        this.receiver = receiver;
        this.manager = new HazelcastClusterManager(hazelcast);
        this.vertx = await(VertxInternals.createClustered(options(host, port), manager), START_SECONDS_MAX);
        vertx.eventBus().serializableChecker(_ -> false).clusterSerializableChecker(_ -> false);
        this.context = vertx.getOrCreateContext();
        this.consumer = subscribe(vertx.eventBus(), receiver);
    }

    private static VertxOptions options(InetAddress host, int port) {
        return new VertxOptions()
                .setEventLoopPoolSize(1)
                .setWorkerPoolSize(2)
                .setInternalBlockingPoolSize(1)
                .setUseDaemonThread(true)
                .setEventBusOptions(new EventBusOptions()
                        .setHost(host.getHostAddress())
                        .setClusterPublicHost(host.getHostAddress())
                        .setPort(port)
                        .setConnectTimeout((int) PING_MILLIS)
                        .setClusterPingInterval(PING_MILLIS)
                        .setClusterPingReplyInterval(PING_MILLIS));
    }

    private static MessageConsumer<Object> subscribe(EventBus bus, Consumer<byte[]> receiver) {
        return bus.consumer(ADDRESS, message -> receiver.accept(message.body() instanceof byte[] b ? b : new byte[0]));
    }

    boolean publish(byte[] message) {
        if (!bandwidth.tryConsume((long) message.length + OVERHEAD_BYTES)) {
            return false;
        }
        try {
            context.runOnContext(_ -> send(message));
            return true;
        } catch (RejectedExecutionException closed) {
            return false;
        }
    }

    private void send(byte[] message) {
        try {
            vertx.eventBus().publish(ADDRESS, message);
        } catch (IllegalStateException closing) {
            LOG.debug("a message is dropped, because the event bus has stopped", closing);
        }
    }

    /** After a merge, another member can delete this node's subscription and address, which it had seen leave. */
    void repair() {
        try {
            Promise<List<RegistrationInfo>> registrations = Promise.promise();
            manager.getRegistrations(ADDRESS, registrations);
            Promise<NodeInfo> address = Promise.promise();
            manager.getNodeInfo(manager.getNodeId(), address);
            boolean hasAddress = await(address.future().map(true).otherwise(false), CALL_SECONDS_MAX);
            if (!hasAddress) {
                Promise<Void> stored = Promise.promise();
                manager.setNodeInfo(manager.getNodeInfo(), stored);
                await(stored.future(), CALL_SECONDS_MAX);
            }
            if (await(registrations.future(), CALL_SECONDS_MAX).stream()
                    .noneMatch(each -> each.nodeId().equals(manager.getNodeId()))) {
                LOG.info("the grid has lost the subscription of this node, which subscribes again");
                MessageConsumer<Object> lost = consumer;
                consumer = subscribe(vertx.eventBus(), receiver);
                await(lost.unregister(), CALL_SECONDS_MAX);
            }
        } catch (IOException notNow) {
            LOG.debug("the subscription cannot be checked while the grid changes", notNow);
        }
    }

    EventBus eventBus() {
        return vertx.eventBus();
    }

    void close() {
        try {
            await(vertx.close(), CALL_SECONDS_MAX);
        } catch (IOException unreachable) {
            LOG.debug("the event bus has not left the grid in time", unreachable);
        }
    }

    private static <T> T await(Future<T> result, long seconds) throws IOException {
        try {
            return result.toCompletionStage().toCompletableFuture().get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            throw new IOException("the event bus has failed: " + failed, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("the event bus was interrupted", interrupted);
        }
    }
}
