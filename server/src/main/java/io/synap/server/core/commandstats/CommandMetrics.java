package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.RequestMetricSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/** The metrics of the commands of all transports. Thread-safe; each event loop requests counters that only it writes. */
public final class CommandMetrics implements RequestMetricSource {
    private final KvMetrics kv = new KvMetrics();
    private final Map<ResourceMetricFamily, PerResourceMetrics> perResource = new EnumMap<>(ResourceMetricFamily.class);
    private final ConsumerProcessingMetrics processing;
    private final StreamEventMetrics events;

    /**
     * @param namesMax how many resources of a family get their own label value
     * @param ephemeralRoomPrefix rooms with this prefix get none
     */
    public CommandMetrics(int namesMax, String ephemeralRoomPrefix) {
        for (ResourceMetricFamily family : ResourceMetricFamily.values()) {
            BoundedLabelValues names = new BoundedLabelValues(
                    namesMax, name -> family == ResourceMetricFamily.STREAM && name.startsWith(ephemeralRoomPrefix));
            perResource.put(family, new PerResourceMetrics(family, names));
        }
        this.events = new StreamEventMetrics(names(ResourceMetricFamily.STREAM));
        this.processing = new ConsumerProcessingMetrics(perResource.values());
    }

    /** The label values of a family, which its gauges share with its counters. */
    public BoundedLabelValues names(ResourceMetricFamily family) {
        return Objects.requireNonNull(perResource.get(family)).names;
    }

    public KvCounters newKvCounters() {
        return kv.counters.add();
    }

    public KvLatencyTimer newKvTimer() {
        return kv.timers.add();
    }

    public PerResourceCounters newResourceCounters(ResourceMetricFamily family) {
        return Objects.requireNonNull(perResource.get(family)).counters.add();
    }

    public StreamEventCounters newEventCounters() {
        return events.counters.add();
    }

    /** Creates a recorder of consumer processing times, in milliseconds per event, for use by one event loop. */
    public LongConsumer newProcessingTimer() {
        Histogram histogram = processing.durations.add();
        return millis -> histogram.recordOwned(1, millis);
    }

    /** The number of key-value operations with this outcome since the start. */
    public long kvOperations(KvOperationLabel label, KvStatusLabel outcome) {
        return kv.total(label, outcome);
    }

    @Override
    public void collect(MetricFamilies families) {
        kv.collect(families);
        perResource.values().forEach(family -> family.collect(families));
        processing.collect(families);
        events.collect(families);
    }

    @Override
    public void forEachDuration(BiConsumer<String, Histogram> action) {
        for (KvOperationLabel label : KvOperationLabel.values()) {
            action.accept("kv." + label.label(), kv.durations(label));
        }
        perResource.values().forEach(family -> family.forEachDuration(action));
    }

    @Override
    public boolean isTimed(String operation) {
        String label = operation.substring(operation.indexOf('.') + 1);
        // An unknown label maps to "other", so only a known label survives the conversion to its constant or index and
        // back.
        return operation.equals("kv." + KvOperationLabel.ofLabel(label).label())
                || perResource.keySet().stream()
                        .anyMatch(family ->
                                operation.equals(family.prefix() + "." + family.operation(family.operation(label))));
    }
}
