package io.synap.server.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The configuration section {@code logs}, for the analysis of other programs' logs. The server's own log is configured
 * by {@link LoggingConfig}.
 *
 * <p>A project is a named set of logs with its own retention and quota. A pattern is a message template mined from the
 * records. History is the on-disk storage tier for older records. A source is an input that collects logs, such as a
 * syslog listener or a tailed file. The value {@code auto} is represented by an empty optional.
 */
@ConfigSection("Log analysis: the logs of other programs; see docs/guides/logs/README.md.")
public record LogsConfig(
        @Setting(value = "true", about = "Accept and analyse logs. Nothing runs until it is used.")
        boolean enabled,

        @Setting(
                value = "1",
                range = "0..64",
                about = "Threads for log parsing and pattern mining; 0 leaves that to separate workers.")
        int workerThreads,

        @Setting(
                value = "auto",
                range = "4mb..64tb",
                about = "Part of memory.max for logs and API monitoring together; auto uses half.")
        OptionalLong storedBytesMax,

        @Setting(
                value = "auto",
                range = "1mb..64tb",
                about = "Storage quota of a project, whatever its retention; auto is half of "
                        + "logs.stored_bytes_max.")
        OptionalLong projectBytesMax,

        @Setting(value = "{}", about = "Overrides of logs.project_bytes_max, by project; {} has none.")
        Map<String, Long> projectCeilings,

        @Setting(
                value = "auto",
                range = "8mb..1tb",
                about = "Heap for patterns, webhook jobs and log requests; auto is 3/4 of the heap above 48 MB.")
        OptionalLong heapBytesMax,

        @Setting(
                value = "96mb",
                range = "1mb..64gb",
                about = "Heap for the patterns of all loaded projects; at most 5/8 of logs.heap_bytes_max.")
        long memoryBytesMax,

        @Setting(
                value = "48mb",
                range = "0..64gb",
                about = "Heap for pattern embeddings, for semantic search; at most 1/3 of logs.heap_bytes_max.")
        long vectorBytesMax,

        @Setting(
                value = "20000",
                range = "0..1000000",
                about = "Maximum knowledge base entries in all projects, half in one; each takes about 1 KB of "
                        + "heap.")
        int knowledgeEntriesMax,

        @Setting(
                value = "auto",
                about = "Folder with the jars of an embedding model for semantic search; auto uses the built-in "
                        + "encoder.")
        Optional<String> modelFolder,

        @Setting(
                value = "personal",
                pattern = "secrets|personal",
                form = "secrets or personal",
                about = "What is redacted in text for AI: secrets, or personal for secrets and personal data.")
        String redaction,

        @Setting(value = "{}", about = "Further regular expressions whose matches are redacted, by name; {} has none.")
        Map<String, String> redactionPatterns,

        @Setting(value = "7", range = "0..36500", about = "Default log retention of a project in days; 0 for no limit.")
        int retentionDays,

        @Setting(
                value = "auto",
                range = "0..64tb",
                about = "Default log retention of a project in compressed bytes; 0 for no limit. With history auto is"
                        + " 0; without, it is 256mb, and any value at most a quarter of memory.max.")
        OptionalLong retentionBytes,

        @Setting(
                value = "1mb",
                range = "0..64gb",
                about = "Default memory_bytes of a project, beyond which its records and requests move to disk; 0 keeps"
                        + " them in memory.")
        long historyMemoryBytes,

        @Setting(
                value = "auto",
                range = "1mb..1024tb",
                about = "Records and requests of all projects with history, without the search index; auto is a tenth"
                        + " of the disk.")
        OptionalLong historyBytesMax,

        @Setting(
                value = "16mb",
                range = "1kb..64gb",
                about = "Compressed ingest backlog of a project above which backpressure applies: senders wait or"
                        + " get 429.")
        long backlogBytesMax,

        @Setting(value = "256mb", range = "0..64tb", about = "Free disk space below which the search index pauses.")
        long indexFreeBytesMin,

        @Setting(value = "5000", range = "1..600000", about = "Search timeout, after which the result is partial.")
        int searchTimeoutMillis,

        @Setting(
                value = "64mb",
                range = "1kb..1gb",
                about = "Maximum size of an ingest request after decompression; http.body_bytes_max applies "
                        + "before.")
        long requestBytesMax,

        @Setting(value = "1gb", range = "1kb..1tb", about = "Maximum size of an uploaded file after decompression.")
        long uploadBytesMax,

        @Setting(value = "8", range = "1..256", about = "Maximum number of concurrent uploads; more get 429.")
        int uploadsMax,

        @Setting(
                value = "200000",
                range = "1..1000000",
                about = "Maximum number of analyses that a project keeps; more are refused.")
        int analysesMax,

        @Setting(
                value = "512mb",
                range = "1kb..1tb",
                about = "Compressed analyses that a project keeps, at most a quarter of memory.max; more are refused.")
        long analysesBytesMax,

        @Setting(value = "true", about = "Allow share links, which show an analysis without a login.")
        boolean sharing,

        @Setting(value = "90", range = "1..3650", about = "Maximum TTL of a share link in days.")
        int shareDaysMax,

        @Setting(
                value = "auto",
                about = "Program that gets each uploaded file on its standard input and can refuse it; auto runs none.")
        Optional<String> scanCommand,

        @Setting(
                value = "auto",
                pattern = "icap://[^\\s@]+",
                form = "an address that starts with icap://",
                about = "ICAP service that checks each uploaded file; auto uses none.")
        Optional<String> scanIcap,

        @Setting(value = "127.0.0.1", about = "Listen address of log sources. Syslog and GELF have no authentication.")
        String listenHost,

        @Setting(
                value = "[]",
                pattern = "\\d{1,5}(-\\d{1,5})?",
                form = "a list of ports and ranges, such as [514, 5140-5149]",
                about = "Ports on which sources may listen; [] allows none.")
        List<String> allowedPorts,

        @Setting(
                value = "[]",
                pattern = "/[^\\x00]*",
                form = "a list of absolute paths, such as [/var/log]",
                about = "Folders below which sources may tail files; [] allows none.")
        List<String> allowedFolders,

        @Setting(value = "{}", about = "Programs that sources may run, by name; {} allows none.")
        Map<String, String> commands,

        @Setting(
                value = "[]",
                pattern = "[^\\s/@]+",
                form = "a list of hosts, such as [logs.example.com, 10.0.0.7:8080]",
                about = "Hosts that sources may poll; [] allows none.")
        List<String> allowedHosts,

        @Setting(
                value = "[]",
                pattern = "[^\\s/@]+",
                form = "a list of hosts, such as [hooks.example.com, 10.0.0.7:8080]",
                about = "Hosts that alert webhooks may call; [] allows none.")
        List<String> webhookHosts,

        @Setting(
                value = "[]",
                pattern = "(\\*|[^\\s@*]+)@[^\\s@*]+",
                form = "a list of addresses, such as [ops@example.com, '*@example.org']",
                about = "Addresses to which alerts may be sent; *@DOMAIN allows a domain, and [] none.")
        List<String> mailRecipients,

        @Setting(value = "auto", about = "SMTP server for alert e-mails; auto sends none.")
        Optional<String> smtpHost,

        @Setting(value = "587", range = "1..65535", about = "Port of the SMTP server.")
        int smtpPort,

        @Setting(
                value = "starttls",
                pattern = "starttls|tls|none",
                form = "starttls, tls or none",
                about = "Encryption for the SMTP server: starttls, which the server must offer, tls or none.")
        String smtpTls,

        @Setting(
                value = "auto",
                about = "PEM file with the only CAs for the SMTP server; auto trusts those of Java and"
                        + " tls.outbound_ca.")
        Optional<String> smtpCaFile,

        @Setting(value = "auto", about = "SMTP user; auto does not authenticate.")
        Optional<String> smtpUser,

        @Setting(value = "auto", about = "File with the password of the SMTP user; auto uses no password.")
        Optional<String> smtpPasswordFile,

        @Setting(
                value = "synap@localhost",
                pattern = "[A-Za-z0-9._+=-]+@[A-Za-z0-9.-]+",
                form = "a plain address, such as synap@example.com",
                about = "Sender of alert e-mails.")
        String smtpFrom,

        AiConfig ai) {
    /** The heap reserved for the rest of the server, including its connections. */
    private static final long SERVER_HEAP_BYTES = 48 << 20;

    /**
     * Returns the heap budget of log analysis: the configured value, or by default 3/4 of the heap above
     * {@link #SERVER_HEAP_BYTES} but at least 1/4 of the heap. The result never exceeds 3/4 of the heap.
     */
    public long heapBytes() {
        long heap = Runtime.getRuntime().maxMemory();
        return Math.min(heap / 4 * 3, heapBytesMax.orElse(Math.max(heap / 4, (heap - SERVER_HEAP_BYTES) / 4 * 3)));
    }
}
