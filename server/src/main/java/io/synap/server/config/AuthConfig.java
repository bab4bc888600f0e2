package io.synap.server.config;

import java.util.Optional;

/** The section {@code auth}: who may use the server. */
@ConfigSection("Users, API keys and tokens.")
public record AuthConfig(
        @Setting(value = "true", about = "Require authentication as soon as an account exists.")
        boolean enabled,

        @Setting(
                value = "auto",
                about = "File with the administrator API key; auto takes the key from the environment variable "
                        + "SYNAP_AUTH_ADMIN_KEY, if there is one.")
        Optional<String> adminKeyFile,

        @Setting(
                value = "auto",
                about = "File with the secret that signs tokens; auto uses one of the data folder, which is created"
                        + " when it is missing.")
        Optional<String> tokenSecretFile,

        @Setting(value = "3600", range = "1..31536000", about = "Default token TTL in seconds.")
        int tokenSeconds,

        @Setting(
                value = "86400",
                range = "1..31536000",
                about = "Maximum token TTL in seconds, also for tokens that another program has signed.")
        int tokenSecondsMax,

        @Setting(value = "synap-audit", about = "Room with the audit log, which only administrators can read.")
        String auditRoom,

        @Setting(
                value = "100000",
                range = "0..100000000",
                about = "Maximum number of events in the audit log; 0 records none.")
        int auditEventsMax,

        OidcConfig oidc) {
    /**
     * The environment variable that holds the administrator API key. The key is not a setting, because settings can be
     * read back.
     */
    public static final String ADMIN_KEY_VARIABLE = "SYNAP_AUTH_ADMIN_KEY";
}
