package io.synap.server.config;

import java.util.Map;
import java.util.stream.Collectors;

/** Generates {@code config.yml} and {@code docs/reference/configuration.md} from the settings. */
final class ConfigDocsGenerator {
    private static final String INTRODUCTION = """
        # Configuration

        <!-- Generated from the settings' declarations; a test compares. Do not edit. -->

        The server uses the first value that it finds for a setting, in this order:

        1. the command line: `--set persistence.fsync=everysec`; if repeated, the last one
        2. the environment: `SYNAP_PERSISTENCE_FSYNC=everysec`
        3. the file named by `--config FILE` or `SYNAP_CONFIG`, else `./config.yml`
        4. the default

        [`config.yml`](../../config.yml) contains every setting with its default. Your file only needs the settings that you change.

        | value | forms |
        |---|---|
        | size | bytes, or a number with a unit of 1024: `64kb`, `10m`, `512MiB`, `1.5GB` |
        | time | a whole number in the unit at the end of the setting's name, or with its own unit: `500ms`, `90s`, `1h30m` |
        | path | can begin with `~/`, the home folder |

        The file is UTF-8, or UTF-16 with a byte-order mark. `--config -` reads it from standard input.

        ## Errors

        The server does not start if a name is unknown, a value is not allowed, a key appears twice, or settings contradict each
        other. It lists all errors with their positions:

        ```
        2 problems in the configuration:
          config.yml:3:9: http.port: '99999' is not allowed; allowed: a whole number from 0 to 65535
          config.yml:7:3: unknown setting 'persistence.fsink'; did you mean 'persistence.fsync'?
        ```

        The variables `SYNAP_CONFIG`, `SYNAP_HOME`, `SYNAP_JAVA_OPTS`, and those of the command line (`SYNAP_SERVER`,
        `SYNAP_RESP`, `SYNAP_USER`, `SYNAP_PASSWORD`, `SYNAP_KEY`, `SYNAP_CACERT`, `SYNAP_CERT`, `SYNAP_CERT_KEY`) are not settings.
        The variables that Kubernetes creates for a service named `synap` or `synap-…` are ignored.

        ## Change settings of a running server

        Settings marked *live* can change while the server runs:

        - Edit the file, then send SIGHUP to the server or run `./synap config reload`. The server reads the file again, applies
          what can change, and lists the settings that need a restart. If the file has an error, nothing changes.
        - `CONFIG SET` of the Redis protocol, or `./synap config set`, changes a setting until the server stops or reads the
          file again. Both use the setting's name in Redis.
        - `PUT /api/v1/config/NAME` with `{"value": "…"}` does the same by the name on this page, on the server that gets the request.

        In a cluster, a change of a setting marked *replicated* [holds on all members](cluster.md#settings), also after a
        restart or a reload.

        `./synap config show` lists the settings in force with the file and line, variable or option that they come from.
        `./synap config check FILE` checks a file, and the certificates and secrets that it names, without a server.
        """;

    private final SettingCatalogue catalogue;

    ConfigDocsGenerator(SettingCatalogue catalogue) {
        this.catalogue = catalogue;
    }

    /** A file that contains every setting with its default. */
    String yaml() {
        StringBuilder text = new StringBuilder();
        text.append("# Every setting of Synap with its default: see docs/reference/configuration.md.\n");
        text.append("# Generated from the settings' declarations; a test compares.\n");
        catalogue.sections().forEach((path, about) -> yamlSection(text, path, about));
        return text.toString();
    }

    /** The reference in Markdown. */
    String markdown() {
        StringBuilder text = new StringBuilder(INTRODUCTION);
        catalogue.sections().forEach((path, about) -> markdownSection(text, path, about));
        return text.toString();
    }

    private void yamlSection(StringBuilder text, String path, String about) {
        String indent = "  ".repeat(depth(path));
        text.append(depth(path) == 0 ? "\n" : "");
        text.append(indent).append("# ").append(about).append('\n');
        text.append(indent).append(path.substring(path.lastIndexOf('.') + 1)).append(":\n");
        for (SettingDefinition setting : catalogue.settings()) {
            if (isIn(path, setting)) {
                text.append("%s  # %s\n".formatted(indent, comment(setting)));
                text.append("%s  %s: %s\n".formatted(indent, setting.name(), setting.defaultText()));
            }
        }
    }

    private static String comment(SettingDefinition setting) {
        return setting.type() instanceof SettingType.Choice choice
                ? setting.about() + " [" + choice.allowed() + "]"
                : setting.about();
    }

    private void markdownSection(StringBuilder text, String path, String about) {
        text.append("\n## `").append(path).append("`\n\n").append(about).append("\n\n");
        text.append("| setting | default | allowed | environment | meaning |\n");
        text.append("|---|---|---|---|---|\n");
        Map<String, String> redisNames = redisNames();
        for (SettingDefinition setting : catalogue.settings()) {
            if (isIn(path, setting)) {
                text.append("| `%s` | `%s` | %s | `%s` | %s |\n"
                        .formatted(
                                setting.path(),
                                setting.defaultText(),
                                setting.type().allowed().replace("|", "\\|"),
                                setting.environmentName(),
                                meaning(setting, redisNames)));
            }
        }
    }

    private static String meaning(SettingDefinition setting, Map<String, String> redisNames) {
        if (!setting.live()) {
            return setting.about();
        }
        String name = redisNames.get(setting.path());
        return setting.about()
                + (name == null ? " *Live.*" : " *Live:* `" + name + "`.")
                + (setting.replicated() ? " *Replicated.*" : "");
    }

    private static Map<String, String> redisNames() {
        return RedisConfigParameter.all().values().stream()
                .filter(RedisConfigParameter.Writable.class::isInstance)
                .map(RedisConfigParameter.Writable.class::cast)
                .collect(Collectors.toMap(RedisConfigParameter.Writable::path, RedisConfigParameter.Writable::name));
    }

    private static boolean isIn(String section, SettingDefinition setting) {
        return setting.path().equals(section + "." + setting.name());
    }

    private static int depth(String path) {
        return (int) path.chars().filter(c -> c == '.').count();
    }
}
