package io.synap.server.cli;

import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.JsonValueParser;
import io.synap.client.tls.TlsFiles;
import io.synap.client.wire.BadFrameException;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.Plural;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.ClusterBackupReceiver;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.HttpConfig;
import io.synap.server.config.SynapConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Copies a data directory to a folder and verifies the copy. A running server first writes the backup inside its own
 * data folder, and this command copies it from there, so that a network client can never make the server write
 * elsewhere. With {@code --cluster}, or if the cluster has several shard groups, it downloads the data of all groups
 * instead.
 */
@Command(
        name = "backup",
        description = "Copy the data to a folder, from a running server or a stopped one, and verify the copy.",
        mixinStandardHelpOptions = true)
final class BackupCommand implements Callable<Integer> {
    /** The server has answered with an error, before it has sent any data. */
    private static final class RefusedException extends IOException {
        private final String code;

        RefusedException(String message, String code) {
            super(message);
            this.code = code;
        }

        boolean is(ErrorCode expected) {
            return code.equals(expected.name());
        }
    }

    private static final int UNAUTHORIZED = 401;
    private static final Duration DOWNLOAD_IDLE_TIMEOUT = Duration.ofMinutes(2);
    private static final String SERVER_OPTION_HINT = "; name the server of this folder with --server HOST:PORT";
    private static final List<String> REQUEST_OPTIONS = List.of("--cluster", "--key-file", "--cacert");

    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Option(
            names = "--server",
            paramLabel = "HOST:PORT",
            description = "The running server; on this machine, except with --cluster."
                    + " Default: $SYNAP_SERVER if no option names settings or data,"
                    + " then the one that the settings describe.")
    private Optional<String> server = Optional.empty();

    @Option(names = "--key-file", paramLabel = "FILE", description = "File with an admin key; default: $SYNAP_KEY.")
    private Optional<Path> keyFile = Optional.empty();

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "CA certificates that sign the server's certificate; like $SYNAP_CACERT.")
    private Optional<Path> caCertificates = Optional.empty();

    @Option(names = "--applied-only", description = ClusterRecoverCommand.APPLIED_ONLY_HELP)
    private boolean appliedOnly;

    @Option(
            names = "--cluster",
            description =
                    "Back up all shard groups over the network, through any member. It also works for a single server.")
    private boolean wholeCluster;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FOLDER", description = "Where the backup goes; it must not exist, or be empty.")
    private Path target = FileSystems.getDefault().getPath("");

    @Override
    public Integer call() throws Exception {
        SynapConfig config = options.load();
        Path folder = config.persistence().dir().toAbsolutePath().normalize();
        Optional<String> explicitServer = server.or(this::serverFromEnvironment);
        if (wholeCluster) {
            return backUpCluster(config, explicitServer);
        }
        boolean hasData = explicitServer.isEmpty() && DataDirectoryChecks.hasData(folder);
        boolean isInUse = hasData && DataDirectoryChecks.isInUse(folder);
        // Decide whether the user means this specific data folder. If so, the server on the port must be using it,
        // because an unrelated server could be listening there. An unlocked default folder does not count: it may be a
        // leftover in the working directory.
        boolean isFolderIntended =
                options.specifiesDataFolder() || isInUse || (hasData && !usesDefaultDataFolder(config));
        if (explicitServer.isEmpty() && isFolderIntended && !isInUse) {
            return backUpFolder(folder, /* needsAllGroups= */ false);
        }
        ServerAddress address;
        OptionalInt exitCode;
        try {
            address = explicitServer.map(ServerAddress::parse).orElseGet(() -> addressOf(config));
            exitCode = backUpServer(config, address, isFolderIntended ? Optional.of(folder) : Optional.empty());
        } catch (IllegalArgumentException e) {
            return FatalErrorReporter.print(
                    spec.commandLine().getErr(), "synap: " + e.getMessage(), ServerExitCodes.USAGE);
        }
        if (exitCode.isPresent()) {
            return exitCode.getAsInt();
        }
        if (isInUse) {
            throw new IOException(folder + " is in use, but no server answers at " + address + SERVER_OPTION_HINT);
        }
        if (server.isPresent() || !Files.isDirectory(folder)) {
            throw new IOException("no server answers at " + address
                    + (server.isPresent() ? "" : ", and there is no folder " + folder)
                    + "; name the server with --server, or the data of a stopped one with --data");
        }
        return backUpFolder(folder, /* needsAllGroups= */ false);
    }

    private int backUpCluster(SynapConfig config, Optional<String> explicitServer)
            throws IOException, InterruptedException {
        if (appliedOnly || spec.commandLine().getParseResult().hasMatchedOption("--data")) {
            throw new ParameterException(
                    spec.commandLine(), "--cluster asks running servers, so it excludes --data and --applied-only");
        }
        try {
            return downloadCluster(
                    config, explicitServer.map(ServerAddress::parse).orElseGet(() -> addressOf(config)));
        } catch (IllegalArgumentException e) {
            return FatalErrorReporter.print(
                    spec.commandLine().getErr(), "synap: " + e.getMessage(), ServerExitCodes.USAGE);
        }
    }

    private int downloadCluster(SynapConfig config, ServerAddress address) throws IOException, InterruptedException {
        Optional<List<BackupReport>> parts = send(
                address,
                post(address, "/api/v1/cluster/backup").timeout(DOWNLOAD_IDLE_TIMEOUT),
                tlsFiles(config).context(),
                (_, body) -> new ClusterBackupReceiver(target)
                        .receive(new BackupDownloadStream(body, DOWNLOAD_IDLE_TIMEOUT)));
        if (parts.isEmpty()) {
            throw new IOException("no server answers at " + address + "; name any member with --server");
        }
        return reportCluster(parts.get());
    }

    private int reportCluster(List<BackupReport> parts) {
        boolean isComplete = parts.stream().allMatch(BackupReport::isComplete);
        spec.commandLine()
                .getOut()
                .println("%s: %d shards of %s in %s, %d bytes, %s"
                        .formatted(
                                target.toAbsolutePath().normalize(),
                                HashSlots.SHARDS,
                                Plural.of(parts.size(), "group"),
                                Plural.of(
                                        parts.stream()
                                                .mapToInt(BackupReport::files)
                                                .sum(),
                                        "file"),
                                parts.stream().mapToLong(BackupReport::bytes).sum(),
                                isComplete ? "verified" : "INCOMPLETE"));
        parts.stream()
                .flatMap(part -> part.warnings().stream())
                .forEach(warning -> spec.commandLine().getErr().println(BackupReport.WARNING + warning));
        return isComplete ? ServerExitCodes.OK : ServerExitCodes.FAILED;
    }

    private static boolean usesDefaultDataFolder(SynapConfig config) {
        return config.persistence().dir().normalize().equals(Path.of("data"));
    }

    private int backUpFolder(Path folder, boolean needsAllGroups) throws IOException {
        DataDirectoryChecks.refuseUnrelatedFolder(folder);
        BackupReport report = BackupCreator.create(folder, new DiskFileStore(), target, !appliedOnly);
        String scope = ShardGroupScope.of(report.target(), report.content());
        print(report.withScope(scope));
        if (!scope.isEmpty()) {
            spec.commandLine().getErr().println("To back up all shard groups, use --cluster with a running member.");
        }
        // The scope of this report can only say that unapplied writes are missing.
        boolean hasAllWrites = report.scope().isEmpty() || appliedOnly;
        boolean lacksGroups = needsAllGroups && !scope.isEmpty();
        return report.isComplete() && hasAllWrites && !lacksGroups ? ServerExitCodes.OK : ServerExitCodes.FAILED;
    }

    static void print(BackupReport report) {
        System.out.println(report.describe());
        report.warnings().forEach(warning -> System.err.println(BackupReport.WARNING + warning));
    }

    /**
     * Returns the first address in {@code SYNAP_SERVER}. Returns empty if an option names settings or data, because
     * options take precedence.
     */
    private Optional<String> serverFromEnvironment() {
        String servers = System.getenv().getOrDefault("SYNAP_SERVER", "");
        boolean hasOptions = spec.commandLine().getParseResult().matchedOptions().stream()
                .anyMatch(option -> !REQUEST_OPTIONS.contains(option.longestName()));
        return servers.isBlank() || hasOptions ? Optional.empty() : Optional.of(servers.split(",", -1)[0].strip());
    }

    private static ServerAddress addressOf(SynapConfig config) {
        HttpConfig http = config.http();
        return new ServerAddress(
                config.tls().http(), http.host().contains(":") ? '[' + http.host() + ']' : http.host(), http.port());
    }

    /**
     * Returns the client's TLS files. If the settings enable TLS, the server's own certificate is trusted; otherwise
     * {@code SYNAP_CACERT} applies, as in other commands. With {@code --cluster} that variable takes precedence, because
     * another member has another certificate. {@code --cacert} overrides both.
     */
    private TlsFiles tlsFiles(SynapConfig config) {
        Optional<Path> authorities = pathFromEnvironment("SYNAP_CACERT");
        boolean trustsOwnCertificate = config.tls().http() && !(wholeCluster && authorities.isPresent());
        return new TlsFiles(
                caCertificates.or(
                        () -> trustsOwnCertificate ? Optional.of(config.tls().certificate()) : authorities),
                pathFromEnvironment("SYNAP_CERT")
                        .flatMap(certificate -> pathFromEnvironment("SYNAP_CERT_KEY")
                                .map(key -> new TlsFiles.Identity(certificate, key))));
    }

    private static Optional<Path> pathFromEnvironment(String variable) {
        return Optional.ofNullable(System.getenv(variable))
                .filter(name -> !name.isBlank())
                .map(FilePaths::of);
    }

    /** Requests a backup from a running server and returns its folder, or empty if the connection is refused. */
    private Optional<Path> requestBackup(ServerAddress address, SSLContext tls)
            throws IOException, InterruptedException {
        String name = "backup-" + System.currentTimeMillis();
        return send(address, post(address, "/api/v1/backups?name=" + name), tls, (_, body) -> {
            // The reply has only a message. It starts with the backup's path, which ends with the backup's name.
            String message =
                    JsonValueParser.parse(readText(body)).get("message").text();
            message.lines()
                    .filter(line -> line.startsWith(BackupReport.WARNING))
                    .forEach(System.err::println);
            return Path.of(message.substring(0, message.indexOf(name) + name.length()));
        });
    }

    /** Whether the server's cluster has several shard groups, or cannot tell; false if the connection is refused. */
    private boolean mayHaveOtherGroups(ServerAddress address, SSLContext tls) throws IOException, InterruptedException {
        try {
            return send(
                            address,
                            HttpRequest.newBuilder(address.http("/api/v1/cluster/groups")),
                            tls,
                            (_, body) -> JsonValueParser.parse(readText(body)).get("groups"))
                    .filter(groups -> groups.elements().size() > 1)
                    .isPresent();
        } catch (RefusedException e) {
            return !e.is(ErrorCode.NOT_SUPPORTED);
        }
    }

    private static HttpRequest.Builder post(ServerAddress address, String path) {
        return HttpRequest.newBuilder(address.http(path)).POST(HttpRequest.BodyPublishers.noBody());
    }

    /** Sends a request, and passes a successful response to the reader. Returns empty if the connection is refused. */
    private <T> Optional<T> send(
            ServerAddress address, HttpRequest.Builder request, SSLContext tls, CliHttpClient.BodyReader<T> reader)
            throws IOException, InterruptedException {
        HttpRequest.Builder authorized = keyFile.map(CliCredentials::ofKeyFile)
                .orElseGet(() -> CliCredentials.of(System.getenv()))
                .addTo(request);
        try {
            return Optional.of(CliHttpClient.exchange(authorized, tls, (status, body) -> {
                try {
                    if (status != 200) {
                        throw refusal(address, status, readText(body));
                    }
                    return reader.read(status, body);
                } catch (IOException e) {
                    // The server has answered, so the hints below do not apply.
                    throw new UncheckedIOException(e);
                }
            }));
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (ConnectException e) {
            return Optional.empty();
        } catch (SSLException e) {
            throw new IOException(
                    "the certificate of the server at " + address + " is not accepted: " + e.getMessage()
                            + "; name its authority in SYNAP_CACERT or --cacert, and use a name that it contains,"
                            + " with --server https://NAME:PORT",
                    e);
        } catch (IOException e) {
            throw new IOException(
                    "the server at " + address + " has not answered (" + e.getMessage()
                            + "); name its port for HTTP with --server HOST:PORT, with TLS https://HOST:PORT",
                    e);
        }
    }

    private static String readText(InputStream body) throws IOException {
        return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }

    private static IOException refusal(ServerAddress address, int status, String body) {
        String code = errorCodeOf(body);
        if (status == UNAUTHORIZED || code.equals(ErrorCode.NO_PERMISSION.name())) {
            return new IOException("the server at " + address
                    + " needs a login of an administrator: set SYNAP_USER and SYNAP_PASSWORD, or SYNAP_KEY,"
                    + " or pass --key-file");
        }
        return new RefusedException("the server at " + address + " refused: " + body, code);
    }

    /** Returns an empty string if the body is not an error of Synap, such as the page of a proxy. */
    private static String errorCodeOf(String body) {
        try {
            return JsonValueParser.parse(body).get("code").textIfAny().orElse("");
        } catch (IllegalArgumentException | BadFrameException _) {
            return "";
        }
    }

    /**
     * Backs up a running server, and returns the exit code; empty if no server answers.
     *
     * @param expectedDataFolder the data folder that the server must be using, if known
     */
    private OptionalInt backUpServer(SynapConfig config, ServerAddress address, Optional<Path> expectedDataFolder)
            throws IOException, InterruptedException {
        SSLContext tls = tlsFiles(config).context();
        boolean downloads = !appliedOnly && mayHaveOtherGroups(address, tls);
        Optional<Path> local = Optional.empty();
        try {
            // Only the path of its backup shows which data folder a server uses.
            if (!downloads || expectedDataFolder.isPresent()) {
                local = requestBackup(address, tls);
                if (local.isEmpty()) {
                    return OptionalInt.empty();
                }
                checkServerBackup(local.get(), address, expectedDataFolder);
                if (!downloads) {
                    return OptionalInt.of(backUpFolder(local.get(), /* needsAllGroups= */ false));
                }
            }
            try {
                return OptionalInt.of(downloadCluster(config, address));
            } catch (RefusedException e) {
                // A replica or a standalone copy of one group has no other data. During an outage of another group, the
                // backup of one group is better than none, but the command fails.
                boolean isOutage = !e.is(ErrorCode.NOT_SUPPORTED);
                if (isOutage) {
                    spec.commandLine().getErr().println("synap: only this member is backed up; " + e.getMessage());
                }
                local = local.isPresent() ? local : requestBackup(address, tls);
                Path part = local.orElseThrow(() -> e);
                checkServerBackup(part, address, expectedDataFolder);
                return OptionalInt.of(backUpFolder(part, /* needsAllGroups= */ isOutage));
            }
        } finally {
            if (local.isPresent() && Files.isReadable(local.get())) {
                deleteFolderAndEmptyParent(local.get());
            }
        }
    }

    private static void checkServerBackup(Path backup, ServerAddress address, Optional<Path> expectedDataFolder)
            throws IOException {
        if (!Files.isReadable(backup)) {
            throw new IOException("the server at " + address + " has made the backup in " + backup
                    + ", which cannot be read here; copy it on that machine");
        }
        // The server writes its backups two levels below its data folder.
        Path serverDataFolder = backup.resolve("../..").normalize();
        if (expectedDataFolder.isPresent()
                && !(Files.exists(expectedDataFolder.get())
                        && Files.isSameFile(serverDataFolder, expectedDataFolder.get()))) {
            throw new IOException("the server at " + address + " uses " + serverDataFolder + ", not "
                    + expectedDataFolder.get() + SERVER_OPTION_HINT);
        }
    }

    private static void deleteFolderAndEmptyParent(Path folder) throws IOException {
        try (var files = Files.walk(folder)) {
            for (Path file : files.toList().reversed()) {
                Files.delete(file);
            }
        }
        // Also remove the parent folder if it is empty.
        Path backupsFolder = folder.resolveSibling("");
        if (!Files.isSymbolicLink(backupsFolder)) {
            // The deletion fails harmlessly if the folder holds other backups or is a mount point.
            var _ = backupsFolder.toFile().delete();
        }
    }
}
