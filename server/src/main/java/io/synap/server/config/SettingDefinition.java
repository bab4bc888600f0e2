package io.synap.server.config;

import io.synap.protocol.text.SpellingSuggester;
import java.util.Locale;

/** A setting, as declared by a record component. */
record SettingDefinition(
        String path, SettingType type, Object defaultValue, boolean live, boolean replicated, String about) {
    /** The environment variable of the setting: {@code http.port} is {@code SYNAP_HTTP_PORT}. */
    String environmentName() {
        return ReservedEnvironmentVariables.PREFIX + path.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    String defaultText() {
        return type.write(defaultValue);
    }

    /** Returns the error message for an invalid value, including the allowed values. */
    String errorMessage(String text) {
        String hint = SpellingSuggester.suggest(text, type.words()).stream()
                .findFirst()
                .map(word -> "; did you mean '" + word + "'?")
                .orElse("");
        return path + ": '" + (type.hasSecrets() ? "…" : text) + "' is not allowed" + hint + "; allowed: "
                + type.allowed();
    }
}
