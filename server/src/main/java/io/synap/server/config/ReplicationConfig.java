package io.synap.server.config;

import java.util.Optional;

/** The section {@code replication}: copies of the data on other servers. */
@ConfigSection("Asynchronous primary-replica replication.")
public record ReplicationConfig(
        @Setting(value = "true", about = "Let replicas connect.")
        boolean enabled,

        @Setting(
                value = "127.0.0.1",
                about = "Listen address for replicas; one that other machines can reach needs a secret.")
        String host,

        @Setting(value = "15600", range = "0..65535", about = "Port for replicas; 0 for any free one.")
        int port,

        @Setting(
                value = "auto",
                pattern = "auto|.+:[0-9]{1,5}",
                form = "HOST:PORT, such as db1:15600",
                about = "Replication address HOST:PORT of the primary that this server follows; auto for none.")
        Optional<String> follow,

        @Setting(
                value = "auto",
                about = "Name of this server in the primary's list; auto for the host's name and the port.")
        Optional<String> name,

        @Setting(
                value = "auto",
                about = "File with the secret that a primary and its replicas share; auto takes it from the environment"
                        + " variable SYNAP_REPLICATION_SECRET, if there is one.")
        Optional<String> secretFile,

        @Setting(
                value = "0",
                range = "0..100gb",
                live = true,
                about = "Bandwidth limit per replica in bytes per second; 0 for no limit.")
        long bytesPerSecondMax,

        @Setting(
                value = "1gb",
                range = "64mb..10tb",
                live = true,
                about = "Maximum write-ahead log retained for lagging replicas; beyond it they need a full "
                        + "resynchronization. A full sync or shard migration in progress can retain more.")
        long logBytesMax) {
    /** Whether only programs on the same machine can reach the port for replicas. */
    public boolean isLoopback() {
        return SettingConflict.isLoopback(host);
    }

    /**
     * The environment variable that holds the replication secret. The secret is not a setting, because settings can be
     * read back.
     */
    public static final String SECRET_VARIABLE = "SYNAP_REPLICATION_SECRET";
}
