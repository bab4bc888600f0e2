package io.synap.server.config;

import io.synap.protocol.text.SpellingSuggester;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.yaml.snakeyaml.nodes.Node;

/**
 * Collects setting values from several sources, where later sources override earlier ones, and accumulates all
 * validation problems. Confined to one thread; single use.
 */
final class ConfigLoader {
    private final SettingCatalogue catalogue;
    private final Map<String, Object> values = new HashMap<>();
    /** Where each value was set, by setting path; used to report conflicts. */
    private final Map<String, String> origins = new HashMap<>();
    /** Settings with invalid values. Their conflicts are not reported. */
    private final Set<String> invalidPaths = new HashSet<>();

    private final List<String> problems = new ArrayList<>();

    ConfigLoader(SettingCatalogue catalogue) {
        this.catalogue = catalogue;
    }

    void readFile(Path file) {
        new YamlConfigReader(file, catalogue, this).read();
    }

    void readEnvironment(Map<String, String> environment) {
        Map<String, SettingDefinition> settingsByVariable = new HashMap<>();
        for (SettingDefinition setting : catalogue.settings()) {
            settingsByVariable.put(setting.environmentName(), setting);
        }
        new TreeMap<>(environment).forEach((name, value) -> {
            if (ReservedEnvironmentVariables.mayBeSetting(name, value)) {
                String origin = "environment variable " + name;
                SettingDefinition setting = settingsByVariable.get(name);
                if (setting == null) {
                    reportUnknown(
                            origin,
                            name,
                            SpellingSuggester.suggest(name, settingsByVariable.keySet()).stream()
                                    .findFirst());
                } else {
                    accept(origin, setting, setting.type().read(value), value);
                }
            }
        });
    }

    void readOverrides(List<String> overrides) {
        for (String override : overrides) {
            // Hide an AI provider's API key in messages, even if the setting's name is misspelled.
            String origin = "--set " + override.replaceFirst("(?s)^([\\w.]*\\bai\\.provider[\\w.]*).*", "$1");
            int equalsIndex = override.indexOf('=');
            String path = equalsIndex < 0 ? override : override.substring(0, equalsIndex);
            SettingDefinition setting = catalogue.find(path);
            if (equalsIndex < 0) {
                reportProblem(origin, "a value is missing; write --set path.to.key=value");
            } else if (setting == null) {
                reportUnknown(origin, path, catalogue.suggestPath(path));
            } else {
                String value = override.substring(equalsIndex + 1);
                accept(origin, setting, setting.type().read(value), value);
            }
        }
    }

    /** Adds a value from the file. */
    void accept(String origin, SettingDefinition setting, Node node, String text) {
        accept(origin, setting, setting.type().read(node), text);
    }

    void reportUnknown(String origin, String name, Optional<String> nearest) {
        String hint = nearest.map(suggestion -> "; did you mean '" + suggestion + "'?")
                .orElse("");
        reportProblem(origin, "unknown setting '" + name + "'" + hint);
    }

    void reportProblem(String origin, String message) {
        problems.add(origin + ": " + message);
    }

    /** Returns where each value was set, by setting path. */
    Map<String, String> origins() {
        return origins;
    }

    SynapConfig finish() {
        SynapConfig config = catalogue.build(values, SynapConfig.class);
        for (SettingConflict conflict : SettingConflict.findAll(config)) {
            if (conflict.paths().stream().noneMatch(invalidPaths::contains)) {
                reportProblem(originOf(conflict), conflict.paths().getFirst() + ": " + conflict.message());
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return config;
    }

    private void accept(String origin, SettingDefinition setting, Optional<Object> value, String text) {
        if (value.isEmpty()) {
            invalidPaths.add(setting.path());
            reportProblem(origin, setting.errorMessage(text));
        } else {
            values.put(setting.path(), value.get());
            origins.put(setting.path(), origin);
        }
    }

    private String originOf(SettingConflict conflict) {
        for (String path : conflict.paths()) {
            String origin = origins.get(path);
            if (origin != null) {
                return origin;
            }
        }
        return "defaults";
    }
}
