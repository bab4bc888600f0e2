package io.synap.bench.broker;

import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.MeasurementException;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Appends with Kafka's own {@code KafkaProducer} and its defaults, and flushes after each batch. The class is loaded from
 * the broker's jars, so that the build does not depend on them. Confined to the measuring thread.
 */
public final class KafkaProducerClient implements BrokerBenchClient {
    private static final String PACKAGE = "org.apache.kafka.clients.producer.";
    private static final String SERIALIZER = "org.apache.kafka.common.serialization.ByteArraySerializer";

    private final KafkaBenchClient delegate = new KafkaBenchClient();
    private final BenchServerProvider broker;

    /** Shared by all rounds, so that later rounds run JIT-compiled code. */
    private @Nullable ClassLoader loader;

    public KafkaProducerClient(BenchServerProvider broker) {
        this.broker = broker;
    }

    @Override
    public void create(int port, String topic) throws IOException {
        delegate.create(port, topic);
    }

    @Override
    public BenchConsumer consumer(int port, String topic, int batch) throws IOException {
        return delegate.consumer(port, topic, batch);
    }

    @Override
    public long messageCount(int port, String topic) throws IOException {
        return delegate.messageCount(port, topic);
    }

    @Override
    public BenchPublisher publisher(int port, String topic) throws IOException {
        Thread thread = Thread.currentThread();
        ClassLoader previousLoader = thread.getContextClassLoader();
        // Kafka resolves the class names in its settings with this loader.
        thread.setContextClassLoader(loader());
        try {
            return producer(port, topic);
        } catch (ReflectiveOperationException e) {
            throw new MeasurementException(
                    "KafkaProducer does not start: " + Objects.requireNonNullElse(e.getCause(), e), e);
        } finally {
            thread.setContextClassLoader(previousLoader);
        }
    }

    private BenchPublisher producer(int port, String topic) throws IOException, ReflectiveOperationException {
        Class<?> type = loader().loadClass(PACKAGE + "KafkaProducer");
        Object event = loader().loadClass(PACKAGE + "ProducerRecord")
                .getConstructor(String.class, Object.class)
                .newInstance(topic, BenchmarkPayload.copy());
        Method send = type.getMethod("send", event.getClass());
        Method flush = type.getMethod("flush");
        Closeable producer = (Closeable) type.getConstructor(Map.class)
                .newInstance(Map.of(
                        "bootstrap.servers",
                        "127.0.0.1:" + port,
                        "key.serializer",
                        SERIALIZER,
                        "value.serializer",
                        SERIALIZER));
        return BenchPublisher.over(producer, count -> {
            try {
                List<Future<?>> acks = new ArrayList<>(count);
                for (int i = 0; i < count; i++) {
                    acks.add((Future<?>) send.invoke(producer, event));
                }
                flush.invoke(producer);
                for (Future<?> ack : acks) {
                    ack.get();
                }
            } catch (ReflectiveOperationException | ExecutionException e) {
                throw new MeasurementException("Kafka did not confirm: " + e.getCause(), e);
            }
        });
    }

    private ClassLoader loader() throws IOException {
        if (loader == null) {
            System.setProperty("org.slf4j.simpleLogger.log.org.apache.kafka", "warn");
            List<URL> jars = new ArrayList<>();
            for (Path jar : broker.jars()) {
                jars.add(jar.toUri().toURL());
            }
            loader = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        }
        return loader;
    }
}
