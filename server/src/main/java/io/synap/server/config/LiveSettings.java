package io.synap.server.config;

import io.synap.protocol.error.SynapException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The current configuration; some settings can change while the server runs. Thread-safe: a change replaces the whole
 * configuration at once. Changes are not written to the file.
 *
 * <p>On a cluster member, the values that the cluster has committed override the server's own, and later pending changes override both.
 */
public final class LiveSettings {
    private static final String CHANGED = "CONFIG SET";
    private static final String DEFAULT = "default";
    private static final String CLUSTER = "cluster";
    private static final long COMMIT_SECONDS_MAX = 60;

    /** Commits replicated settings in a cluster, without blocking. */
    @FunctionalInterface
    public interface Replicator {
        /** Completes with false if the cluster cannot replicate settings yet. */
        CompletionStage<Boolean> commit(Map<String, String> changes);
    }

    /**
     * A setting in force.
     *
     * @param source where its value comes from, such as {@code config.yml:3:9}
     * @param live whether it can change while the server runs
     */
    public record Shown(
            String name, String value, String source, boolean live, String byDefault, String allowed, String about) {}

    /**
     * A setting that has another value in the file than in force.
     *
     * @param applied false if it needs a restart
     */
    public record Reloaded(String name, String value, boolean applied) {}

    private final List<Consumer<SynapConfig>> listeners = new CopyOnWriteArrayList<>();
    private final @Nullable ConfigSource source;
    private volatile LoadedConfig current;

    private volatile Replicator replicator = _ -> CompletableFuture.completedFuture(false);

    // Guarded by this.
    private LoadedConfig local;
    private Map<String, TimedValue> committed = Map.of();
    private final Map<String, TimedValue> pending = new HashMap<>();
    private Clock clock = Clock.systemUTC();

    public LiveSettings(SynapConfig config) {
        this(LoadedConfig.of(config));
    }

    public LiveSettings(LoadedConfig loaded) {
        this.source = loaded.source();
        this.pending.putAll(loaded.pending());
        this.current = changed(loaded, texts(pending), CHANGED);
        this.local = loaded;
        checkMemory(loaded);
    }

    /** @throws ConfigException if {@code memory.max: auto} leaves no memory for data */
    private static void checkMemory(LoadedConfig loaded) {
        var _ = loaded.config().memoryLimitBytes();
    }

    /** The current configuration. */
    public SynapConfig config() {
        return current.config();
    }

    /** Adds a listener that is called after each change, on the same thread and before the change returns. */
    public void onChange(Consumer<SynapConfig> listener) {
        listeners.add(listener);
    }

    /** All settings, in the order of {@code config.yml}. */
    public List<Shown> shown() {
        LoadedConfig now = current;
        Map<String, Object> values = SettingCatalogue.OF_SYNAP.valuesOf(now.config());
        return SettingCatalogue.OF_SYNAP.settings().stream()
                .map(setting -> new Shown(
                        setting.path(),
                        setting.type().write(Objects.requireNonNull(values.get(setting.path()))),
                        now.places().getOrDefault(setting.path(), DEFAULT),
                        setting.live(),
                        setting.defaultText(),
                        setting.type().allowed(),
                        setting.about()))
                .toList();
    }

    /**
     * Changes several settings at once, all or none. In a cluster, replicated settings become {@link #pending}.
     *
     * @param changes paths such as {@code memory.max}, with their new values as text
     * @throws ConfigException if a setting is unknown, cannot change while the server runs, or does not allow the value
     */
    public synchronized void change(Map<String, String> changes) {
        check(changes);
        local = changed(local, select(changes, false), CHANGED);
        pending.putAll(timed(select(changes, true)));
        publish();
    }

    /** As {@link #change}, but completes when the cluster has committed the replicated settings. If that fails, no other one changes. */
    public CompletionStage<Void> commit(Map<String, String> changes) {
        check(changes);
        Map<String, String> replicated = select(changes, true);
        if (replicated.isEmpty()) {
            change(changes);
            return CompletableFuture.completedFuture(null);
        }
        return replicator.commit(replicated).thenAccept(done -> change(done ? select(changes, false) : changes));
    }

    private void check(Map<String, String> changes) {
        var _ = changed(
                changed(current, select(changes, false), CHANGED), withoutResets(select(changes, true)), CHANGED);
    }

    private <T> Map<String, T> select(Map<String, T> changes, boolean replicated) {
        Map<String, T> selected = new LinkedHashMap<>(changes);
        selected.keySet().removeIf(path -> isReplicated(path) != replicated);
        return selected;
    }

    boolean isReplicated(String path) {
        SettingDefinition setting = SettingCatalogue.OF_SYNAP.find(path);
        return setting != null && setting.replicated() && config().cluster().enabled();
    }

    /** The empty text removes the cluster's value of a replicated setting. */
    private static Map<String, String> withoutResets(Map<String, String> texts) {
        Map<String, String> rest = new HashMap<>(texts);
        rest.values().removeIf(String::isEmpty);
        return rest;
    }

    /** The texts of the values that were not removed. */
    private static Map<String, String> texts(Map<String, TimedValue> values) {
        Map<String, String> texts = new HashMap<>();
        values.forEach((path, value) -> texts.put(path, value.text()));
        return withoutResets(texts);
    }

    /** Sets the clock of the cluster. */
    public synchronized void timeBy(Clock cluster) {
        clock = cluster;
    }

    /** Gives changes the cluster time. Each is later than the value in force on this server. */
    public synchronized Map<String, TimedValue> timed(Map<String, String> changes) {
        Map<String, TimedValue> values = new HashMap<>();
        changes.forEach((path, text) -> {
            TimedValue old = pending.getOrDefault(path, committed.getOrDefault(path, TimedValue.NONE));
            values.put(path, new TimedValue(text, clock.millis()).replacing(old));
        });
        return values;
    }

    /** Sets who commits replicated settings. */
    public void replicateBy(Replicator cluster) {
        replicator = cluster;
    }

    /** The changes of replicated settings that hold on this server, and are not committed yet. */
    public synchronized Map<String, TimedValue> pending() {
        return Map.copyOf(pending);
    }

    /** Applies the values that the cluster has committed, and drops the pending changes that these include or supersede. */
    public synchronized void committed(Map<String, TimedValue> values) {
        if (!pending.isEmpty() || !values.equals(committed)) {
            pending.entrySet()
                    .removeIf(each -> !each.getValue().isAfter(values.getOrDefault(each.getKey(), TimedValue.NONE)));
            committed = select(values, true);
            publish();
        }
    }

    /**
     * Reads the file again, and applies what can change while the server runs. The environment and the command line still
     * override the file. A value of the cluster stays, unless the file has another value than when it was last read: then this blocks until
     * the cluster has committed that one.
     *
     * @return the settings that have changed
     * @throws ConfigException if the file is wrong, or the commit fails; nothing else changes then
     */
    public List<Reloaded> reload() {
        ConfigSource from = source;
        if (from == null || from.isStandardInput()) {
            throw new ConfigException(List.of("the server has not read its settings from a file"));
        }
        LoadedConfig read = from.load();
        SynapConfig before = config();
        Map<String, String> edited = editedClusterValues(read.config());
        if (!edited.isEmpty()) {
            try {
                commit(edited)
                        .toCompletableFuture()
                        .orTimeout(COMMIT_SECONDS_MAX, TimeUnit.SECONDS)
                        .join();
            } catch (CompletionException | SynapException failed) {
                throw new ConfigException(List.of(edited.keySet() + ": the cluster has not confirmed the change: "
                        + Objects.requireNonNullElse(failed.getCause(), failed).getMessage()));
            }
        }
        return replaceWith(read, before);
    }

    private synchronized Map<String, String> editedClusterValues(SynapConfig read) {
        Map<String, Object> before = SettingCatalogue.OF_SYNAP.valuesOf(local.config());
        Map<String, String> edited = new HashMap<>();
        SettingCatalogue.OF_SYNAP.valuesOf(read).forEach((path, value) -> {
            if (texts(committed).containsKey(path) && !value.equals(before.get(path))) {
                edited.put(path, SettingCatalogue.OF_SYNAP.required(path).type().write(value));
            }
        });
        return edited;
    }

    private synchronized List<Reloaded> replaceWith(LoadedConfig read, SynapConfig before) {
        Map<String, Object> old = SettingCatalogue.OF_SYNAP.valuesOf(before);
        Map<String, Object> now = SettingCatalogue.OF_SYNAP.valuesOf(config());
        List<Reloaded> report = new ArrayList<>();
        Map<String, Object> applied = new HashMap<>();
        Map<String, String> places = new HashMap<>();
        SettingCatalogue.OF_SYNAP.valuesOf(read.config()).forEach((path, value) -> {
            SettingDefinition setting = SettingCatalogue.OF_SYNAP.required(path);
            boolean same = value.equals(old.get(path));
            boolean overridden = texts(committed).containsKey(path) && !value.equals(now.get(path));
            if (!same && !overridden) {
                report.add(new Reloaded(path, setting.type().write(value), setting.live()));
            }
            // The same value can come from another line.
            if (same || setting.live()) {
                applied.put(path, value);
                places.put(path, read.places().getOrDefault(path, DEFAULT));
            }
        });
        local = merged(local, applied, places, new ArrayList<>());
        pending.keySet().retainAll(texts(committed).keySet());
        publish();
        return report;
    }

    /** This server's own settings with other values for some of them, for a server that starts again. */
    public synchronized LoadedConfig with(Map<String, ?> values) {
        Map<String, Object> all = new HashMap<>(SettingCatalogue.OF_SYNAP.valuesOf(local.config()));
        all.putAll(values);
        return new LoadedConfig(
                SettingCatalogue.OF_SYNAP.build(all, SynapConfig.class), local.places(), source, pending);
    }

    private static LoadedConfig changed(LoadedConfig base, Map<String, String> changes, String place) {
        if (changes.isEmpty()) {
            return base;
        }
        List<String> problems = new ArrayList<>();
        Map<String, Object> values = new HashMap<>();
        Map<String, String> places = new HashMap<>();
        changes.forEach((path, text) -> {
            SettingDefinition setting = SettingCatalogue.OF_SYNAP.find(path);
            if (setting == null) {
                problems.add(path + ": unknown setting");
            } else if (!setting.live()) {
                problems.add(path + ": cannot change while the server runs");
            } else {
                places.put(path, place);
                setting.type()
                        .read(text)
                        .ifPresentOrElse(
                                value -> values.put(path, value), () -> problems.add(setting.errorMessage(text)));
            }
        });
        return merged(base, values, places, problems);
    }

    private static LoadedConfig merged(
            LoadedConfig base, Map<String, Object> values, Map<String, String> places, List<String> problems) {
        Map<String, Object> all = new HashMap<>(SettingCatalogue.OF_SYNAP.valuesOf(base.config()));
        all.putAll(values);
        SynapConfig changed = SettingCatalogue.OF_SYNAP.build(all, SynapConfig.class);
        for (SettingConflict conflict : SettingConflict.of(changed)) {
            problems.add(conflict.paths().getFirst() + ": " + conflict.message());
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        Map<String, String> allPlaces = new HashMap<>(base.places());
        allPlaces.putAll(places);
        return new LoadedConfig(changed, allPlaces, base.source());
    }

    /** The listeners are called under the lock, so that the last call has the last change. */
    private synchronized void publish() {
        Map<String, String> cluster = texts(committed);
        cluster.keySet().removeAll(pending.keySet());
        LoadedConfig next = changed(changed(local, cluster, CLUSTER), texts(pending), CHANGED);
        checkMemory(next);
        current = next;
        listeners.forEach(listener -> listener.accept(next.config()));
    }
}
