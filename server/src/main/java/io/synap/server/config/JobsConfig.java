package io.synap.server.config;

import java.util.List;

/** The section {@code jobs}. */
@ConfigSection("Jobs and their schedules.")
public record JobsConfig(
        @Setting(
                value = "[]",
                pattern = "[^\\s/@]+",
                form = "a list of hosts, such as [hooks.example.com, 10.0.0.7:8080]",
                about = "Hosts that job webhooks may call; [] allows none.")
        List<String> webhookHosts,

        @Setting(
                value = "5000",
                range = "1..20000",
                about = "Maximum number of unfinished jobs per type; applies when a type is created or changed.")
        int waitingMax,

        @Setting(
                value = "1000",
                range = "1..10000",
                about = "Finished jobs that the history keeps per type, and as many dead jobs.")
        int historyMax,

        @Setting(
                value = "false",
                about = "Whether the default schedules are paused, unless they were changed or have run.")
        boolean defaultsPaused) {}
