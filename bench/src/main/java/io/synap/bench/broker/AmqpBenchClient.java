package io.synap.bench.broker;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.ShutdownSignalException;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * RabbitMQ over AMQP 0-9-1 with its official Java client: durable queues of both types, persistent messages, publisher
 * confirms, consumers with prefetch and one multiple ack per batch. Thread-safe.
 */
public record AmqpBenchClient(Type type) implements BrokerBenchClient {
    private static final int PERSISTENT_DELIVERY_MODE = 2;
    private static final String DEFAULT_EXCHANGE = "";
    private static final long CONFIRM_TIMEOUT_MILLIS = 60_000;
    private static final AMQP.BasicProperties PERSISTENT = new AMQP.BasicProperties.Builder()
            .deliveryMode(PERSISTENT_DELIVERY_MODE)
            .build();

    /** The value of a queue's argument {@code x-queue-type}. */
    public enum Type {
        CLASSIC,
        QUORUM
    }

    @Override
    public void create(int port, String queue) throws IOException {
        try (Connection connection = connect(port)) {
            connection.createChannel().queueDeclare(queue, true, false, false, arguments());
        }
    }

    Map<String, Object> arguments() {
        return Map.of("x-queue-type", type.name().toLowerCase(Locale.ROOT));
    }

    @Override
    public BenchPublisher publisher(int port, String queue) throws IOException {
        Connection connection = connect(port);
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        byte[] payload = BenchmarkPayload.copy();
        return BenchPublisher.over(connection, count -> {
            for (int i = 0; i < count; i++) {
                channel.basicPublish(DEFAULT_EXCHANGE, queue, PERSISTENT, payload);
            }
            try {
                channel.waitForConfirmsOrDie(CONFIRM_TIMEOUT_MILLIS);
            } catch (TimeoutException e) {
                throw new MeasurementException("RabbitMQ did not confirm", e);
            }
        });
    }

    @Override
    public BenchConsumer consumer(int port, String queue, int batch) throws IOException {
        return new PrefetchingConsumer(connect(port), queue, batch);
    }

    /** Excludes messages that are delivered but not yet acknowledged. */
    @Override
    public long messageCount(int port, String queue) throws IOException {
        try (Connection connection = connect(port)) {
            return connection.createChannel().queueDeclarePassive(queue).getMessageCount();
        }
    }

    private static Connection connect(int port) throws IOException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(port);
        // A lost connection must fail the measurement.
        factory.setAutomaticRecoveryEnabled(false);
        try {
            return factory.newConnection();
        } catch (TimeoutException e) {
            throw new IOException("RabbitMQ did not accept a connection in time", e);
        }
    }

    /**
     * Counts deliveries on the client library's thread. The consuming thread is woken when the prefetch window is full,
     * because no more messages arrive before the ack.
     */
    private static final class PrefetchingConsumer implements BenchConsumer {
        private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

        private final Connection connection;
        private final Channel channel;
        private final int batch;
        private final ReentrantLock lock = new ReentrantLock();
        private final Condition prefetchFull = lock.newCondition();

        // The number of deliveries since the last ack. This field and the next two are guarded by the lock.
        private int delivered;
        private long lastTag;

        /** The error message of the consumer, or empty if it has not failed. */
        private String failure = "";

        PrefetchingConsumer(Connection connection, String queue, int batch) throws IOException {
            this.connection = connection;
            this.batch = batch;
            channel = connection.createChannel();
            channel.basicQos(batch);
            channel.basicConsume(queue, false, new DefaultConsumer(channel) {
                @Override
                public void handleDelivery(
                        String consumer, Envelope envelope, AMQP.BasicProperties properties, byte[] body) {
                    PrefetchingConsumer.this.onDelivery(envelope, body);
                }

                @Override
                public void handleShutdownSignal(String consumer, ShutdownSignalException signal) {
                    recordFailure(String.valueOf(signal.getMessage()));
                }
            });
        }

        /** Waits briefly for a full batch, acknowledges all delivered messages, and returns their number. */
        @Override
        public int take() throws IOException, InterruptedException {
            int consumed;
            lock.lock();
            try {
                long remainingNanos = WAIT_NANOS;
                while (delivered < batch && failure.isEmpty() && remainingNanos > 0) {
                    remainingNanos = prefetchFull.awaitNanos(remainingNanos);
                }
                if (!failure.isEmpty()) {
                    throw new MeasurementException("RabbitMQ's consumer failed: " + failure);
                }
                consumed = delivered;
                delivered = 0;
                if (consumed > 0) {
                    channel.basicAck(lastTag, true);
                }
            } finally {
                lock.unlock();
            }
            return consumed;
        }

        private void onDelivery(Envelope envelope, byte[] body) {
            lock.lock();
            try {
                if (envelope.isRedeliver()) {
                    recordFailure("a message was delivered twice");
                }
                BenchmarkPayload.verify(body);
                lastTag = envelope.getDeliveryTag();
                delivered++;
                if (delivered == batch) {
                    prefetchFull.signal();
                }
            } catch (MeasurementException e) {
                recordFailure(String.valueOf(e.getMessage()));
            } finally {
                lock.unlock();
            }
        }

        private void recordFailure(String reason) {
            lock.lock();
            try {
                failure = reason;
                prefetchFull.signal();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void close() throws IOException {
            connection.close();
        }
    }
}
