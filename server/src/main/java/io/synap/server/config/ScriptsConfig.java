package io.synap.server.config;

/** The section {@code scripts}. */
@ConfigSection("Lua scripts and functions.")
public record ScriptsConfig(
        @Setting(
                value = "30000",
                range = "10..3600000",
                about = "Script timeout in milliseconds; the writes of a script that reaches it are rolled back.")
        int timeMillisMax,

        @Setting(
                value = "2000",
                range = "10..3600000",
                about = "Script timeout while a script cannot yield to other clients, as in a transaction.")
        int loopTimeMillisMax,

        @Setting(
                value = "64mb",
                range = "4mb..1gb",
                about = "Maximum memory of a running script, and maximum size of its result.")
        long memoryBytesMax,

        @Setting(
                value = "true",
                about = "Lets a script use any key, so that scripts run one at a time. With false they run in"
                        + " parallel, and only on their declared keys and keys with the same hash tag.")
        boolean undeclaredKeys) {}
