package io.synap.server.config;

import java.util.List;

/** The section {@code jobs}. */
@ConfigSection("Jobs and their schedules.")
public record JobsConfig(
        @Setting(value = "true", about = "Accept and run jobs. Nothing runs until it is used.")
        boolean enabled,

        @Setting(
                value = "[]",
                pattern = "[^\\s/@]+",
                form = "a list of hosts, such as [hooks.example.com, 10.0.0.7:8080]",
                about = "Hosts that job webhooks may call; [] allows none.")
        List<String> webhookHosts,

        @Setting(
                value = "0",
                range = "0..2147483647",
                about = "Unfinished jobs per type, 0 for no limit; applies when a type is created or changed.")
        int waitingMax,

        @Setting(
                value = "1000",
                range = "1..10000",
                about = "Completed and cancelled jobs kept per type; applies when a type is created or changed.")
        int historyMax,

        @Setting(
                value = "false",
                about = "Whether the default schedules are paused, unless they were changed or have run.")
        boolean defaultsPaused) {}
