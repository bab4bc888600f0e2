package io.synap.server.cli;

import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.JsonValueParser;
import io.synap.client.tls.TlsFiles;
import io.synap.protocol.text.FilePaths;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.HttpConfig;
import io.synap.server.config.SynapConfig;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Copies a data directory to a folder and verifies the copy. A running server first writes the backup to its own
 * folder, and this command copies it from there. So network clients can never make the server write elsewhere.
 */
@Command(
        name = "backup",
        description = "Copy the data to a folder, from a running server or a stopped one, and verify the copy.",
        mixinStandardHelpOptions = true)
final class BackupCommand implements Callable<Integer> {
    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final String NAME_IT = "; name the server of this folder with --server HOST:PORT";

    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Option(
            names = "--server",
            paramLabel = "HOST:PORT",
            description = "The running server, on this machine. Default: $SYNAP_SERVER if there is no other option,"
                    + " then the one that the settings describe.")
    private Optional<String> server = Optional.empty();

    @Option(names = "--applied-only", description = ClusterRecoverCommand.APPLIED_ONLY)
    private boolean appliedOnly;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FOLDER", description = "Where the backup goes; it must not exist, or be empty.")
    private Path target = FileSystems.getDefault().getPath("");

    private record Response(int status, String body) {}

    @Override
    public Integer call() throws Exception {
        SynapConfig config = options.load();
        Path folder = config.persistence().dir().toAbsolutePath().normalize();
        Optional<String> named = server.or(this::configuredServer);
        boolean hasData = named.isEmpty() && DataDirectoryChecks.hasData(folder);
        boolean isServed = hasData && DataDirectoryChecks.isInUse(folder);
        // Any server can answer on the port. Only the default folder may be a leftover in the working folder.
        boolean isMeant = options.namesData() || isServed || (hasData && !isDefault(config));
        if (named.isEmpty() && isMeant && !isServed) {
            return copy(folder);
        }
        ServerAddress address;
        Optional<Path> backup;
        try {
            address = named.map(ServerAddress::parse).orElseGet(() -> addressOf(config));
            backup = askServer(address, filesOf(config).context(), "backup-" + System.currentTimeMillis());
        } catch (IllegalArgumentException wrong) {
            return FatalErrorReporter.print(
                    spec.commandLine().getErr(), "synap: " + wrong.getMessage(), ServerExitCodes.USAGE);
        }
        if (backup.isPresent()) {
            return takeOver(backup.get(), address, isMeant ? Optional.of(folder) : Optional.empty());
        }
        if (isServed) {
            throw new IOException(folder + " is in use, but no server answers at " + address + NAME_IT);
        }
        if (server.isPresent() || !Files.isDirectory(folder)) {
            throw new IOException("no server answers at " + address
                    + (server.isPresent() ? "" : ", and there is no folder " + folder)
                    + "; name the server with --server, or the data of a stopped one with --data");
        }
        return copy(folder);
    }

    private static boolean isDefault(SynapConfig config) {
        return config.persistence().dir().normalize().equals(Path.of("data"));
    }

    private int copy(Path folder) throws IOException {
        DataDirectoryChecks.refuseForeign(folder);
        return print(BackupCreator.create(folder, new DiskFileStore(), target, !appliedOnly));
    }

    /** Prints the result of a backup or a restore, and returns the exit code. */
    static int print(BackupReport report) throws IOException {
        System.out.println(ShardGroupScope.addTo(report).describe());
        report.warnings().forEach(each -> System.err.println(BackupReport.WARNING + each));
        return ServerExitCodes.OK;
    }

    /** The server of the environment, as for other commands. An option, such as {@code --data}, names another one. */
    private Optional<String> configuredServer() {
        String servers = System.getenv().getOrDefault("SYNAP_SERVER", "");
        boolean hasOptions =
                !spec.commandLine().getParseResult().matchedOptions().isEmpty();
        return servers.isBlank() || hasOptions ? Optional.empty() : Optional.of(servers.split(",", -1)[0].strip());
    }

    private static ServerAddress addressOf(SynapConfig config) {
        HttpConfig http = config.http();
        return new ServerAddress(
                config.tls().http(), http.host().contains(":") ? '[' + http.host() + ']' : http.host(), http.port());
    }

    /** A server with TLS on this machine is recognized by its own certificate; otherwise as by other commands. */
    private static TlsFiles filesOf(SynapConfig config) {
        return new TlsFiles(
                config.tls().http() ? Optional.of(config.tls().certificate()) : fileIn("SYNAP_CACERT"),
                fileIn("SYNAP_CERT")
                        .flatMap(own -> fileIn("SYNAP_CERT_KEY").map(key -> new TlsFiles.Identity(own, key))));
    }

    private static Optional<Path> fileIn(String variable) {
        return Optional.ofNullable(System.getenv(variable))
                .filter(name -> !name.isBlank())
                .map(FilePaths::of);
    }

    /** The folder of the backup that a running server has made; empty if no server answers. */
    private static Optional<Path> askServer(ServerAddress address, SSLContext tls, String name)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(address.http("/api/v1/backups?name=" + name))
                .POST(HttpRequest.BodyPublishers.noBody());
        Response answer;
        try {
            answer = CliHttpClient.exchange(
                    CliCredentials.of(System.getenv()).addTo(request),
                    tls,
                    (status, body) -> new Response(status, new String(body.readAllBytes(), StandardCharsets.UTF_8)));
        } catch (ConnectException refused) {
            return Optional.empty();
        } catch (SSLException refused) {
            throw new IOException(
                    "the certificate of the server at " + address + " is not accepted: " + refused.getMessage()
                            + "; name its authority in SYNAP_CACERT, and use a name that it contains, with --server"
                            + " https://NAME:PORT",
                    refused);
        } catch (IOException lost) {
            throw new IOException(
                    "the server at " + address + " has not answered (" + lost.getMessage()
                            + "); name its port for HTTP with --server HOST:PORT, with TLS https://HOST:PORT",
                    lost);
        }
        if (answer.status() == UNAUTHORIZED
                || (answer.status() == FORBIDDEN && answer.body().contains("NO_PERMISSION"))) {
            throw new IOException("the server at " + address
                    + " needs a login of an administrator: set SYNAP_USER and SYNAP_PASSWORD, or SYNAP_KEY");
        }
        if (answer.status() != 200) {
            throw new IOException("the server at " + address + " refused: " + answer.body());
        }
        // The message begins with the folder, which ends with the name.
        String message = JsonValueParser.parse(answer.body()).get("message").text();
        message.lines().filter(line -> line.startsWith(BackupReport.WARNING)).forEach(System.err::println);
        return Optional.of(Path.of(message.substring(0, message.indexOf(name) + name.length())));
    }

    /** @param meant the data folder that the server must have */
    private int takeOver(Path backup, ServerAddress address, Optional<Path> meant) throws IOException {
        if (!Files.isReadable(backup)) {
            throw new IOException("the server at " + address + " has made the backup in " + backup
                    + ", which cannot be read here; copy it on that machine");
        }
        try {
            Path served = backup.resolve("../..").normalize();
            if (meant.isPresent() && !(Files.exists(meant.get()) && Files.isSameFile(served, meant.get()))) {
                throw new IOException(
                        "the server at " + address + " uses " + served + ", not " + meant.get() + NAME_IT);
            }
            return copy(backup);
        } finally {
            deleteFolder(backup);
        }
    }

    private static void deleteFolder(Path folder) throws IOException {
        if (!Files.exists(folder)) {
            return;
        }
        try (var files = Files.walk(folder)) {
            for (Path file : files.toList().reversed()) {
                Files.delete(file);
            }
        }
        Path all = folder.resolveSibling("");
        if (!Files.isSymbolicLink(all)) {
            // It stays if it has other backups, or is a mount point.
            var _ = all.toFile().delete();
        }
    }
}
