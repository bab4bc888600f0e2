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
 * Collects values from several sources, where later ones override earlier ones, and all problems. Confined to one
 * thread; used once.
 */
final class ConfigLoader {
    private final SettingCatalogue catalogue;
    private final Map<String, Object> values = new HashMap<>();
    /** The position of each value, for conflicts. */
    private final Map<String, String> places = new HashMap<>();
    /** Settings with invalid values. Their conflicts are not reported. */
    private final Set<String> misread = new HashSet<>();

    private final List<String> problems = new ArrayList<>();

    ConfigLoader(SettingCatalogue catalogue) {
        this.catalogue = catalogue;
    }

    void readFile(Path file) {
        new YamlConfigReader(file, catalogue, this).read();
    }

    void readEnvironment(Map<String, String> environment) {
        Map<String, SettingDefinition> known = new HashMap<>();
        for (SettingDefinition setting : catalogue.settings()) {
            known.put(setting.environmentName(), setting);
        }
        new TreeMap<>(environment).forEach((name, value) -> {
            if (ReservedEnvironmentVariables.concernsSettings(name, value)) {
                String place = "environment variable " + name;
                SettingDefinition setting = known.get(name);
                if (setting == null) {
                    unknown(
                            place,
                            name,
                            SpellingSuggester.to(name, known.keySet()).stream().findFirst());
                } else {
                    accept(place, setting, setting.type().read(value), value);
                }
            }
        });
    }

    void readSets(List<String> sets) {
        for (String set : sets) {
            // The key of a provider is not shown, also if the name of the setting is misspelt.
            String place = "--set " + set.replaceFirst("(?s)^([\\w.]*\\bai\\.provider[\\w.]*).*", "$1");
            int equals = set.indexOf('=');
            String path = equals < 0 ? set : set.substring(0, equals);
            SettingDefinition setting = catalogue.find(path);
            if (equals < 0) {
                problem(place, "a value is missing; write --set path.to.key=value");
            } else if (setting == null) {
                unknown(place, path, catalogue.nearestTo(path));
            } else {
                String value = set.substring(equals + 1);
                accept(place, setting, setting.type().read(value), value);
            }
        }
    }

    /** Adds a value from the file. */
    void accept(String place, SettingDefinition setting, Node node, String text) {
        accept(place, setting, setting.type().read(node), text);
    }

    void unknown(String place, String name, Optional<String> nearest) {
        String hint = nearest.map(known -> "; did you mean '" + known + "'?").orElse("");
        problem(place, "unknown setting '" + name + "'" + hint);
    }

    void problem(String place, String message) {
        problems.add(place + ": " + message);
    }

    /** The position of each value. */
    Map<String, String> places() {
        return places;
    }

    SynapConfig finish() {
        SynapConfig config = catalogue.build(values, SynapConfig.class);
        for (SettingConflict conflict : SettingConflict.of(config)) {
            if (conflict.paths().stream().noneMatch(misread::contains)) {
                problem(placeOf(conflict), conflict.paths().getFirst() + ": " + conflict.message());
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return config;
    }

    private void accept(String place, SettingDefinition setting, Optional<Object> value, String text) {
        if (value.isEmpty()) {
            misread.add(setting.path());
            problem(place, setting.errorMessage(text));
        } else {
            values.put(setting.path(), value.get());
            places.put(setting.path(), place);
        }
    }

    private String placeOf(SettingConflict conflict) {
        for (String path : conflict.paths()) {
            String place = places.get(path);
            if (place != null) {
                return place;
            }
        }
        return "defaults";
    }
}
