package io.synap.server.config;

import io.synap.extension.http.AllowedHosts;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.security.NamespaceResolver;
import io.synap.server.core.security.PermissionGrant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The section {@code realtime}: namespaces and hooks. */
@ConfigSection("Namespaces of rooms and channels, and webhooks to the application's backend; see "
        + "docs/guides/namespaces.md.")
public record RealtimeConfig(
        @Setting(value = "{}", about = "Defaults and rules of rooms and channels, by the prefix of their names.")
        Map<String, Map<String, String>> namespaces,

        @Setting(
                value = "auto",
                pattern = "https?://[^@?#\\s]+",
                form = "an HTTP address without a user or a query, such as http://localhost:3000/hooks",
                about = "Address at which the backend receives all hooks; auto: none.")
        Optional<String> hookUrl,

        @Setting(value = "auto", about = "File with the secret that signs the hooks: whsec_ and Base64; auto: none.")
        Optional<String> secretFile,

        @Setting(value = "false", about = "Call the backend to authorize each WebSocket or SSE connection.")
        boolean connectHook,

        @Setting(value = "false", about = "Notify the backend when such a connection closes.")
        boolean disconnectHook,

        @Setting(
                value = "[]",
                pattern = "[\\w-]+",
                form = "a list of names of headers, such as [origin, user-agent]",
                about = "Headers of the client's request that hooks contain.")
        List<String> headers,

        @Setting(
                value = "[]",
                pattern = "[\\w.$-]+",
                form = "a list of names of cookies, such as [session]",
                about = "Cookies of the client's request that hooks contain.")
        List<String> cookies,

        @Setting(value = "{}", about = "Maximum permissions of a user that the connect hook names.")
        Map<String, String> grants,

        @Setting(value = "2000", range = "1..8000", about = "Timeout of a hook call.")
        int timeoutMillis,

        @Setting(
                value = "4096",
                range = "1..1000000",
                about = "Maximum number of commands and connections that wait for the backend.")
        int callsMax,

        @Setting(
                value = "64",
                range = "1..10000",
                about = "Maximum number of connections to the backend, for each event loop.")
        int connectionsMax,

        @Setting(value = "256kb", range = "1kb..4mb", about = "Maximum size of a backend response.")
        long answerBytesMax) {

    /** Parses the namespaces. The configuration must have been validated. */
    public NamespaceResolver readNamespaces() {
        return new NamespaceResolver(namespaces.entrySet().stream()
                .map(entry -> new NamespaceConfigParser(entry.getValue()).read(entry.getKey()))
                .toList());
    }

    /** Parses the permission grants. The configuration must have been validated. */
    public List<PermissionGrant> readGrants() {
        return grants.entrySet().stream()
                .map(entry -> PermissionGrant.of(
                        entry.getKey(), List.of(entry.getValue().split(" *, *", -1))))
                .toList();
    }

    /**
     * Checks the prerequisites of the enabled hooks.
     *
     * @throws ConfigException if a setting that an enabled hook needs is missing
     */
    public void ensureComplete() {
        List<String> problems = new ArrayList<>();
        boolean usesHooks = connectHook
                || readNamespaces().all().stream()
                        .anyMatch(namespace -> namespace.subscribeHook() || namespace.publishHook());
        if (usesHooks && hookUrl.flatMap(AllowedHosts::parseUrl).isEmpty()) {
            problems.add("realtime.hook_url: hooks need the address of the backend");
        }
        if (usesHooks && secretFile.isEmpty()) {
            problems.add("realtime.secret_file: hooks are signed, so they need a secret");
        }
        if (disconnectHook && !connectHook) {
            problems.add("realtime.disconnect_hook: it needs realtime.connect_hook");
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    List<SettingConflict> conflicts(AuthConfig auth) {
        List<SettingConflict> conflicts = new ArrayList<>();
        List<Namespace> parsedNamespaces = new ArrayList<>();
        namespaces.forEach((prefix, fields) -> {
            try {
                parsedNamespaces.add(new NamespaceConfigParser(fields).read(prefix));
            } catch (IllegalArgumentException e) {
                conflicts.add(conflict(prefix + ": " + e.getMessage(), "realtime.namespaces"));
            }
        });
        try {
            if (readGrants().stream().anyMatch(grant -> grant.permissions().contains(Permission.ADMIN))) {
                conflicts.add(conflict("a hook cannot give the action admin", "realtime.grants"));
            }
        } catch (SynapException e) {
            conflicts.add(conflict(String.valueOf(e.getMessage()), "realtime.grants"));
        }
        if (!auth.enabled()
                && parsedNamespaces.stream()
                        .anyMatch(namespace -> namespace.subscribeHook() || namespace.guards(Permission.WRITE))) {
            conflicts.add(conflict(
                    "false lets every client do everything, so a namespace can have no hook and no rule for publishers",
                    "auth.enabled",
                    "realtime.namespaces"));
        }
        return conflicts;
    }

    private static SettingConflict conflict(String message, String... paths) {
        return new SettingConflict(List.of(paths), message);
    }
}
