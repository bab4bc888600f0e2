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
 * Broadcasts messages to all nodes of the grid (the Hazelcast cluster used for discovery) through one address of
 * Vert.x' clustered event bus. It has its own Vert.x instance, which serves no client. {@link #publish} is thread-safe;
 * one thread calls the other methods, and blocks.
 */
final class ClusteredBus {
    static final String ADDRESS = "synap";

    private static final Logger LOG = LoggerFactory.getLogger(ClusteredBus.class);
    private static final long START_TIMEOUT_SECONDS = 60;
    private static final long CALL_TIMEOUT_SECONDS = 3;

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
        this.vertx = await(VertxInternals.createClustered(options(host, port), manager), START_TIMEOUT_SECONDS);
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
        return bus.consumer(
                ADDRESS, message -> receiver.accept(message.body() instanceof byte[] bytes ? bytes : new byte[0]));
    }

    /** Queues a message. Returns false if it is dropped, because of the rate limit or a shutdown. */
    boolean publish(byte[] message) {
        if (!bandwidth.tryConsume((long) message.length + OVERHEAD_BYTES)) {
            return false;
        }
        try {
            context.runOnContext(_ -> send(message));
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    private void send(byte[] message) {
        try {
            vertx.eventBus().publish(ADDRESS, message);
        } catch (IllegalStateException e) {
            LOG.debug("a message is dropped, because the event bus has stopped", e);
        }
    }

    /**
     * Restores this node's address and subscription. After a partition heals, a member that saw this node leave may
     * have deleted them.
     */
    void repair() {
        try {
            Promise<List<RegistrationInfo>> registrations = Promise.promise();
            manager.getRegistrations(ADDRESS, registrations);
            Promise<NodeInfo> address = Promise.promise();
            manager.getNodeInfo(manager.getNodeId(), address);
            boolean hasAddress = await(address.future().map(true).otherwise(false), CALL_TIMEOUT_SECONDS);
            if (!hasAddress) {
                Promise<Void> stored = Promise.promise();
                manager.setNodeInfo(manager.getNodeInfo(), stored);
                await(stored.future(), CALL_TIMEOUT_SECONDS);
            }
            if (await(registrations.future(), CALL_TIMEOUT_SECONDS).stream()
                    .noneMatch(registration -> registration.nodeId().equals(manager.getNodeId()))) {
                LOG.info("the grid has lost the subscription of this node, which subscribes again");
                MessageConsumer<Object> staleConsumer = consumer;
                consumer = subscribe(vertx.eventBus(), receiver);
                await(staleConsumer.unregister(), CALL_TIMEOUT_SECONDS);
            }
        } catch (IOException e) {
            LOG.debug("the subscription cannot be checked while the grid changes", e);
        }
    }

    EventBus eventBus() {
        return vertx.eventBus();
    }

    void close() {
        try {
            await(vertx.close(), CALL_TIMEOUT_SECONDS);
        } catch (IOException e) {
            LOG.debug("the event bus has not left the grid in time", e);
        }
    }

    private static <T> T await(Future<T> result, long timeoutSeconds) throws IOException {
        try {
            return result.toCompletionStage().toCompletableFuture().get(timeoutSeconds, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the event bus has failed: " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the event bus was interrupted", e);
        }
    }
}
