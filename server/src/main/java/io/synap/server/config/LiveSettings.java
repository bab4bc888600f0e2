package io.synap.server.config;

import io.synap.protocol.error.ErrorCode;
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
 * The configuration in effect, some of whose settings can change while the server runs. Thread-safe: a change replaces
 * the whole configuration atomically. Changes are not written to the file.
 *
 * <p>On a cluster member there are three layers, each overriding the previous one: the server's local settings, the
 * values that the cluster has committed, and more recent pending changes that are not committed yet.
 */
public final class LiveSettings {
    private static final String ORIGIN_CONFIG_SET = "CONFIG SET";
    private static final String ORIGIN_DEFAULT = "default";
    private static final String ORIGIN_CLUSTER = "cluster";
    private static final long COMMIT_TIMEOUT_SECONDS = 60;
    private static final long JOIN_TIMEOUT_SECONDS = 10;

    /** Commits replicated settings in a cluster, without blocking. */
    @FunctionalInterface
    public interface Replicator {
        /** Completes when the changes are committed, and in effect on this server. */
        CompletionStage<?> commit(Map<String, String> changes);
    }

    /**
     * A setting with its effective value.
     *
     * @param source where the value comes from, such as {@code config.yml:3:9}
     * @param live whether the setting can change while the server runs
     */
    public record SettingDescription(
            String name, String value, String source, boolean live, String byDefault, String allowed, String about) {}

    /**
     * A setting whose reloaded value differs from the value that was in effect.
     *
     * @param applied false if the change needs a restart
     */
    public record ReloadedSetting(String name, String value, boolean applied) {}

    private final List<Consumer<SynapConfig>> listeners = new CopyOnWriteArrayList<>();
    private final @Nullable ConfigSource source;
    private volatile LoadedConfig effective;

    /** Completes when the node has joined its cluster. Its client ports open earlier. */
    private final CompletableFuture<Replicator> replicator = new CompletableFuture<>();

    // This server's own settings, without the committed and pending layers. Guarded by this.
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
        this.effective = withValidatedChanges(loaded, textsWithoutResets(pending), ORIGIN_CONFIG_SET);
        this.local = loaded;
        validateMemoryLimit(loaded);
    }

    /**
     * Validates the memory limit.
     *
     * @throws ConfigException if {@code memory.max: auto} leaves no memory for data
     */
    private static void validateMemoryLimit(LoadedConfig loaded) {
        var _ = loaded.config().memoryLimitBytes();
    }

    /** The current configuration. */
    public SynapConfig config() {
        return effective.config();
    }

    /** Adds a listener that is called after each change, on the same thread and before the change returns. */
    public void onChange(Consumer<SynapConfig> listener) {
        listeners.add(listener);
    }

    /** All settings, in the order of {@code config.yml}. */
    public List<SettingDescription> describeAll() {
        LoadedConfig snapshot = effective;
        Map<String, Object> values = SettingCatalogue.INSTANCE.valuesOf(snapshot.config());
        return SettingCatalogue.INSTANCE.settings().stream()
                .map(setting -> new SettingDescription(
                        setting.path(),
                        setting.type().write(Objects.requireNonNull(values.get(setting.path()))),
                        snapshot.origins().getOrDefault(setting.path(), ORIGIN_DEFAULT),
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
    public synchronized void applyLocally(Map<String, String> changes) {
        validate(changes);
        local = withValidatedChanges(local, filterByReplicated(changes, /* replicated= */ false), ORIGIN_CONFIG_SET);
        pending.putAll(withTimestamps(filterByReplicated(changes, /* replicated= */ true)));
        rebuildAndNotifyListeners();
    }

    /**
     * Like {@link #applyLocally}, but completes when the cluster has committed the replicated settings. If the commit fails,
     * the other settings do not change either.
     */
    public CompletionStage<Void> commit(Map<String, String> changes) {
        validate(changes);
        Map<String, String> replicated = filterByReplicated(changes, /* replicated= */ true);
        if (replicated.isEmpty()) {
            applyLocally(changes);
            return CompletableFuture.completedFuture(null);
        }
        return replicator
                .copy()
                .orTimeout(JOIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(_ -> {
                    throw new SynapException(ErrorCode.NO_LEADER, "this server has not joined its cluster yet");
                })
                .thenCompose(joined -> joined.commit(replicated))
                .thenRun(() -> applyLocally(filterByReplicated(changes, /* replicated= */ false)));
    }

    private void validate(Map<String, String> changes) {
        var _ = withValidatedChanges(
                withValidatedChanges(
                        effective, filterByReplicated(changes, /* replicated= */ false), ORIGIN_CONFIG_SET),
                withoutResets(filterByReplicated(changes, /* replicated= */ true)),
                ORIGIN_CONFIG_SET);
    }

    private <T> Map<String, T> filterByReplicated(Map<String, T> changes, boolean replicated) {
        Map<String, T> selected = new LinkedHashMap<>(changes);
        selected.keySet().removeIf(path -> isReplicated(path) != replicated);
        return selected;
    }

    boolean isReplicated(String path) {
        SettingDefinition setting = SettingCatalogue.INSTANCE.find(path);
        return setting != null && setting.replicated() && config().cluster().enabled();
    }

    /** Filters out resets. A reset is an empty string, which removes the cluster's value of a replicated setting. */
    private static Map<String, String> withoutResets(Map<String, String> texts) {
        Map<String, String> remaining = new HashMap<>(texts);
        remaining.values().removeIf(String::isEmpty);
        return remaining;
    }

    /** Returns the text of each value that is not a reset. */
    private static Map<String, String> textsWithoutResets(Map<String, TimedValue> values) {
        Map<String, String> texts = new HashMap<>();
        values.forEach((path, value) -> texts.put(path, value.text()));
        return withoutResets(texts);
    }

    /** Sets the clock that timestamps changes to the cluster's clock. */
    public synchronized void setClock(Clock clusterClock) {
        clock = clusterClock;
    }

    /**
     * Timestamps changes with the cluster time. Each timestamp is later than that of the value in effect on this
     * server.
     */
    public synchronized Map<String, TimedValue> withTimestamps(Map<String, String> changes) {
        Map<String, TimedValue> values = new HashMap<>();
        changes.forEach((path, text) -> {
            TimedValue old = pending.getOrDefault(path, committed.getOrDefault(path, TimedValue.NONE));
            values.put(path, new TimedValue(text, clock.millis()).replacing(old));
        });
        return values;
    }

    /** Sets the replicator that commits replicated settings, once. */
    public void setReplicator(Replicator clusterReplicator) {
        replicator.complete(clusterReplicator);
    }

    /** Returns the changes to replicated settings that are in effect on this server, but not committed yet. */
    public synchronized Map<String, TimedValue> pendingChanges() {
        return Map.copyOf(pending);
    }

    /** Applies the values that the cluster has committed, and drops the pending changes that these include or supersede. */
    public synchronized void applyCommitted(Map<String, TimedValue> values) {
        if (!pending.isEmpty() || !values.equals(committed)) {
            pending.entrySet()
                    .removeIf(entry -> !entry.getValue().isAfter(values.getOrDefault(entry.getKey(), TimedValue.NONE)));
            committed = filterByReplicated(values, /* replicated= */ true);
            rebuildAndNotifyListeners();
        }
    }

    /**
     * Reloads the file, and applies the settings that can change at runtime. The environment and the command line still
     * override the file.
     *
     * <p>A value that the cluster has committed is kept, unless that setting was edited in the file since the last
     * load. In that case this method blocks until the cluster has committed the edited value.
     *
     * @return the settings that have changed
     * @throws ConfigException if the file is invalid or the commit fails; nothing else changes then
     */
    public List<ReloadedSetting> reload() {
        ConfigSource configSource = source;
        if (configSource == null || configSource.isStandardInput()) {
            throw new ConfigException(List.of("the server has not read its settings from a file"));
        }
        LoadedConfig reloaded = configSource.load();
        SynapConfig before = config();
        Map<String, String> edited = editedClusterValues(reloaded.config());
        if (!edited.isEmpty()) {
            try {
                commit(edited)
                        .toCompletableFuture()
                        .orTimeout(COMMIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .join();
            } catch (CompletionException | SynapException e) {
                throw new ConfigException(List.of(edited.keySet() + ": the cluster has not confirmed the change: "
                        + Objects.requireNonNullElse(e.getCause(), e).getMessage()));
            }
        }
        return applyReloaded(reloaded, before);
    }

    /**
     * Returns the settings that have a committed cluster value, and whose reloaded value differs from the local layer.
     */
    private synchronized Map<String, String> editedClusterValues(SynapConfig reloaded) {
        Map<String, Object> before = SettingCatalogue.INSTANCE.valuesOf(local.config());
        Map<String, String> edited = new HashMap<>();
        SettingCatalogue.INSTANCE.valuesOf(reloaded).forEach((path, value) -> {
            if (textsWithoutResets(committed).containsKey(path) && !value.equals(before.get(path))) {
                edited.put(path, SettingCatalogue.INSTANCE.required(path).type().write(value));
            }
        });
        return edited;
    }

    /**
     * Applies the reloaded live settings to the local layer. Returns the changed settings, except those that a
     * committed value overrides.
     */
    private synchronized List<ReloadedSetting> applyReloaded(LoadedConfig reloaded, SynapConfig before) {
        Map<String, Object> old = SettingCatalogue.INSTANCE.valuesOf(before);
        Map<String, Object> currentValues = SettingCatalogue.INSTANCE.valuesOf(config());
        List<ReloadedSetting> report = new ArrayList<>();
        Map<String, Object> applied = new HashMap<>();
        Map<String, String> origins = new HashMap<>();
        SettingCatalogue.INSTANCE.valuesOf(reloaded.config()).forEach((path, value) -> {
            SettingDefinition setting = SettingCatalogue.INSTANCE.required(path);
            boolean same = value.equals(old.get(path));
            boolean overridden =
                    textsWithoutResets(committed).containsKey(path) && !value.equals(currentValues.get(path));
            if (!same && !overridden) {
                report.add(new ReloadedSetting(path, setting.type().write(value), setting.live()));
            }
            // Update the origin of an unchanged value too, because it may have moved to another line.
            if (same || setting.live()) {
                applied.put(path, value);
                origins.put(path, reloaded.origins().getOrDefault(path, ORIGIN_DEFAULT));
            }
        });
        local = mergeAndValidate(local, applied, origins, new ArrayList<>());
        // The file overrides pending changes, except those to settings that have a committed value.
        pending.keySet().retainAll(textsWithoutResets(committed).keySet());
        rebuildAndNotifyListeners();
        return report;
    }

    /** Returns this server's local settings with some values replaced, for a restart within the process. */
    public synchronized LoadedConfig localConfigWith(Map<String, ?> values) {
        Map<String, Object> allValues = new HashMap<>(SettingCatalogue.INSTANCE.valuesOf(local.config()));
        allValues.putAll(values);
        return new LoadedConfig(
                SettingCatalogue.INSTANCE.build(allValues, SynapConfig.class), local.origins(), source, pending);
    }

    /**
     * Replaces some settings before a start, whether or not they are live.
     *
     * @throws ConfigException if the result has conflicts
     */
    public static LoadedConfig override(LoadedConfig base, Map<String, Object> values, String origin) {
        Map<String, String> origins = new HashMap<>();
        values.keySet().forEach(path -> origins.put(path, origin));
        LoadedConfig merged = mergeAndValidate(base, values, origins, new ArrayList<>());
        return new LoadedConfig(merged.config(), merged.origins(), base.source(), base.pending());
    }

    private static LoadedConfig withValidatedChanges(LoadedConfig base, Map<String, String> changes, String origin) {
        if (changes.isEmpty()) {
            return base;
        }
        List<String> problems = new ArrayList<>();
        Map<String, Object> values = new HashMap<>();
        Map<String, String> origins = new HashMap<>();
        changes.forEach((path, text) -> {
            SettingDefinition setting = SettingCatalogue.INSTANCE.find(path);
            if (setting == null) {
                problems.add(path + ": unknown setting");
            } else if (!setting.live()) {
                problems.add(path + ": cannot change while the server runs");
            } else {
                origins.put(path, origin);
                setting.type()
                        .read(text)
                        .ifPresentOrElse(
                                value -> values.put(path, value), () -> problems.add(setting.errorMessage(text)));
            }
        });
        return mergeAndValidate(base, values, origins, problems);
    }

    private static LoadedConfig mergeAndValidate(
            LoadedConfig base, Map<String, Object> values, Map<String, String> origins, List<String> problems) {
        Map<String, Object> allValues = new HashMap<>(SettingCatalogue.INSTANCE.valuesOf(base.config()));
        allValues.putAll(values);
        SynapConfig changed = SettingCatalogue.INSTANCE.build(allValues, SynapConfig.class);
        for (SettingConflict conflict : SettingConflict.findAll(changed)) {
            problems.add(conflict.paths().getFirst() + ": " + conflict.message());
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        Map<String, String> allOrigins = new HashMap<>(base.origins());
        allOrigins.putAll(origins);
        return new LoadedConfig(changed, allOrigins, base.source());
    }

    /**
     * Rebuilds the effective configuration and notifies the listeners. They run under the lock, so that they see the
     * changes in order.
     */
    private synchronized void rebuildAndNotifyListeners() {
        Map<String, String> cluster = textsWithoutResets(committed);
        cluster.keySet().removeAll(pending.keySet());
        LoadedConfig next = withValidatedChanges(
                withValidatedChanges(local, cluster, ORIGIN_CLUSTER), textsWithoutResets(pending), ORIGIN_CONFIG_SET);
        validateMemoryLimit(next);
        effective = next;
        listeners.forEach(listener -> listener.accept(next.config()));
    }
}
