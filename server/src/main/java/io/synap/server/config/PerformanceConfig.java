package io.synap.server.config;

import java.util.Optional;

/** The section {@code performance}. */
@ConfigSection("The performance monitor; it runs if metrics.enabled is true.")
public record PerformanceConfig(
        @Setting(value = "60", range = "6..3600", about = "Sliding window in seconds; the history is 60 times as long.")
        int windowSeconds,

        @Setting(value = "80", range = "1..100", about = "CPU usage threshold for the process and for each event loop.")
        int cpuPercent,

        @Setting(value = "85", range = "1..100", about = "Memory usage threshold for the process and for memory.max.")
        int memoryPercent,

        @Setting(value = "90", range = "1..100", about = "Disk usage threshold for the data folder's file system.")
        int diskPercent,

        @Setting(value = "5", range = "1..100", about = "Server error rate threshold.")
        int errorRatePercent,

        @Setting(
                value = "20",
                range = "1..10000",
                about = "An operation that is this much slower than its baseline has the level warning.")
        int warningPercent,

        @Setting(
                value = "25",
                range = "1..10000",
                about = "Slowdown from the baseline at which an operation has the level error.")
        int errorPercent,

        @Setting(
                value = "50",
                range = "1..10000",
                about = "Slowdown from the baseline at which an operation has the level critical.")
        int criticalPercent,

        @Setting(
                value = "30",
                range = "1..1000000",
                about = "Requests that a window needs for a regression or an error rate.")
        int samplesMin,

        @Setting(
                value = "1000",
                range = "0..60000000",
                about = "Microseconds by which an operation must be slower to be a regression.")
        int floorMicros,

        @Setting(
                value = "500",
                range = "0..3600000",
                about = "Latency baseline of log search and of custom histograms named search…; 0: none.")
        int searchMillis,

        @Setting(
                value = "10",
                range = "0..3600000",
                about = "Latency baseline of key commands and of custom histograms named cache…; 0: none.")
        int cacheMillis,

        @Setting(
                value = "5",
                range = "0..3600000",
                about = "Latency baseline of custom histograms named validation…; 0: none.")
        int validationMillis,

        @Setting(
                value = "100",
                range = "0..3600000",
                about = "Latency baseline of fsyncs and of custom histograms named file…; 0: none.")
        int fileMillis,

        @Setting(value = "1000", range = "0..10000", about = "Maximum number of time series of all custom metrics.")
        int customSeriesMax,

        @Setting(
                value = "auto",
                about = "File with the DSN of a Sentry project that gets errors and alerts; auto takes it from the"
                        + " environment variable SENTRY_DSN, if there is one.")
        Optional<String> sentryDsnFile) {}
