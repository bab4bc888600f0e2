package io.synap.cli.redis;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.ProgressBar;
import io.synap.cli.resp.CliRespConnection;
import io.synap.cli.resp.ConfigAndSlowlogCliCommands;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.tls.TlsFiles;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.Plural;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** The command {@code import redis}. Stateless. */
public final class RedisImportCommand {

    /** Redis needs seconds for the DUMP of a very large key. */
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    private static final String CONNECT_HINT = "check the URL, which starts with rediss:// for TLS";
    private static final String PASSWORD_VARIABLE = "REDISCLI_AUTH";

    private static final CliParameter<String> SOURCE = CliParameter.text(
            "SOURCE",
            "",
            "An RDB file, which can be gzipped; - for standard input; an append-only directory; or"
                    + " redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], with TLS rediss://. The"
                    + " password can also be in $" + PASSWORD_VARIABLE + ".");
    private static final CliParameter<String> EXISTING = CliParameter.choice(
                    "--existing WHAT",
                    "",
                    "What to do with a key that exists: keep (default) or replace.",
                    "keep",
                    "replace")
            .withDefault("keep");
    private static final CliParameter<Path> CHECKPOINT_FILE = CliParameter.file(
                    "--state FILE",
                    "",
                    "Checkpoint file for resuming an interrupted import; default: synap-import.json.")
            .withDefault(Path.of("synap-import.json"));
    private static final CliParameter<Path> CA_CERTIFICATES = CliParameter.file(
            "--source-cacert FILE",
            "",
            "CA certificates that sign the certificate of Redis; default: the JVM trust store.");
    private static final CliParameter<Path> CERTIFICATE =
            CliParameter.file("--source-cert FILE", "", "Client certificate for Redis.");
    private static final CliParameter<Path> KEY =
            CliParameter.file("--source-cert-key FILE", "", "Private key of --source-cert.");

    private static final CliParameter<Boolean> FOLLOW =
            CliParameter.flag("--follow", "", "Replicate from a running server until Ctrl-C, and show the lag.");
    private static final CliParameter<Path> SPOOL = CliParameter.file(
                    "--spool DIR",
                    "",
                    "Directory where --follow spools the replication stream; default: the working directory.")
            .withDefault(Path.of("."));
    private static final CliParameter<Long> SPOOL_MAX = CliParameter.size(
                    "--spool-max SIZE", "", "Maximum spool size per primary; default: 16GB.")
            .withDefault(16L << 30);

    private RedisImportCommand() {}

    public static CliCommandGroup group() {
        CliCommandGroup group = new CliCommandGroup("import", "Copy the data of Redis, or of a restored folder.");
        group.command(
                        "redis",
                        "Copy all keys and functions of Redis or Valkey. Exit code 1 if something was skipped.",
                        SOURCE,
                        FOLLOW,
                        EXISTING,
                        CHECKPOINT_FILE,
                        SPOOL,
                        SPOOL_MAX,
                        CA_CERTIFICATES,
                        CERTIFICATE,
                        KEY,
                        ConfigAndSlowlogCliCommands.ADDRESS)
                .runs(RedisImportCommand::run);
        group.command(
                        "restore-ttls",
                        "Restore suspended TTLs after 'import redis' was killed.",
                        ConfigAndSlowlogCliCommands.ADDRESS)
                .runs(RedisImportCommand::restoreTtls);
        group.implies("--follow", "redis");
        return group;
    }

    private static int run(CliInvocation invocation) throws IOException {
        if (invocation.has(FOLLOW)) {
            return follow(invocation);
        }
        String source = invocation.get(SOURCE);
        if (source.contains("://") || source.equals(CliValueReader.STDIO_NAME)) {
            return importOnce(invocation);
        }
        Optional<AppendOnlyManifest> manifest = AppendOnlyManifest.of(FilePaths.of(source));
        if (manifest.isPresent()) {
            return importAppendOnly(invocation, manifest.get());
        }
        AppendOnlyManifest.newerDirectoryBeside(FilePaths.of(source))
                .ifPresent(directory -> invocation
                        .output()
                        .note("the append-only directory '" + directory + "' is newer than this file, and can have"
                                + " later writes; import it instead to get them"));
        return importOnce(invocation);
    }

    private static int importAppendOnly(CliInvocation invocation, AppendOnlyManifest manifest) throws IOException {
        if (invocation.has(EXISTING) || invocation.has(CHECKPOINT_FILE)) {
            throw invocation.usageError(
                    "an append-only directory needs an empty Synap, so '--existing' and '--state' do not apply");
        }
        ServerAddress address = ConfigAndSlowlogCliCommands.address(invocation);
        return new AppendOnlyImport(manifest, () -> connect(invocation, address), invocation.output()).run();
    }

    private static int importOnce(CliInvocation invocation) throws IOException {
        Path file = invocation.get(CHECKPOINT_FILE);
        Optional<RedisImportCheckpoint> saved = RedisImportCheckpoint.load(file);
        if (!Files.isWritable(file.toAbsolutePath().resolveSibling("."))) {
            throw new IllegalArgumentException("'" + file + "' cannot be written; name another file with --state");
        }
        CliOutput output = invocation.output();
        ServerAddress address = ConfigAndSlowlogCliCommands.address(invocation);
        try (RedisNodeConnections nodes = connect(invocation, address);
                RedisImportSource source = openSource(invocation)) {
            RedisImportTarget target =
                    RedisImportTarget.of(nodes, invocation.get(EXISTING).equals("replace"));
            RedisImportCheckpoint checkpoint = resumeOrStart(
                    saved, source.identity() + " " + address + " " + invocation.get(EXISTING), target, output);
            // Remembers the source's write counters from the first attempt, to detect writes during the whole import.
            checkpoint.writes = checkpoint.writes.isEmpty() ? source.writes() : checkpoint.writes;
            checkpoint.countEvictions(target);
            try (ProgressBar progress = output.progress("import", Math.max(0, source.keyCount() - checkpoint.read))) {
                RedisImporter importer = new RedisImporter(target, checkpoint, file, output, () -> progress.advance(1));
                source.read(checkpoint.position, importer);
                var _ = importer.flushAndSync();
            } catch (RuntimeException e) {
                output.note("the import is incomplete; the same command continues it");
                throw e;
            }
            checkpoint.countEvictions(target);
            source.reportOmissions(checkpoint);
            Files.deleteIfExists(file);
            CliResultBuilder results = counts(checkpoint);
            WriteCounter.Change change = WriteCounter.compare(checkpoint.writes, source.writes());
            if (change != WriteCounter.Change.NONE) {
                output.note(
                        change == WriteCounter.Change.WRITES
                                ? "the copy is stale: Redis received writes during the import; stop them, or use"
                                        + " --follow"
                                : "the copy is stale if Redis received writes during the import; --follow copies them"
                                        + " too");
            }
            return checkpoint.print(
                    change == WriteCounter.Change.WRITES ? results.flag("stale", true) : results, output);
        }
    }

    /**
     * Returns the saved checkpoint if source, target and options are unchanged and the last imported key still exists
     * in Synap. Otherwise returns an empty checkpoint.
     */
    private static RedisImportCheckpoint resumeOrStart(
            Optional<RedisImportCheckpoint> saved, String identity, RedisImportTarget target, CliOutput output) {
        RedisImportCheckpoint checkpoint = saved.orElseGet(RedisImportCheckpoint::new);
        if (checkpoint.identity.equals(identity)
                && target.has(new ImportedKey(checkpoint.lastDatabase, checkpoint.lastKey, 0))) {
            output.note("continuing after " + Plural.of(checkpoint.read, "key"));
            return checkpoint;
        }
        if (saved.isPresent()) {
            output.note("the source, the server or an option has changed since the interrupted import; starting again");
        }
        RedisImportCheckpoint fresh = new RedisImportCheckpoint();
        fresh.identity = identity;
        return fresh;
    }

    private static RedisImportSource openSource(CliInvocation invocation) throws IOException {
        if (!invocation.get(SOURCE).contains("://")) {
            return RdbImportSource.open(
                    FilePaths.of(invocation.get(SOURCE)), invocation.context().in());
        }
        RedisUrl url = url(invocation);
        try {
            RedisNodeConnections nodes = new RedisNodeConnections(url.address(), sourceConnector(invocation, url));
            try {
                return new LiveRedisImportSource(nodes, url.database());
            } catch (RuntimeException e) {
                nodes.close();
                throw e;
            }
        } catch (SynapClientException e) {
            throw asSourceFailure(e, url.address());
        }
    }

    private static RedisUrl url(CliInvocation invocation) {
        return RedisUrl.parse(
                invocation.get(SOURCE), invocation.context().environment().getOrDefault(PASSWORD_VARIABLE, ""));
    }

    private static Function<ServerAddress, CliRespConnection> sourceConnector(CliInvocation invocation, RedisUrl url) {
        if (invocation.has(CERTIFICATE) != invocation.has(KEY)) {
            throw invocation.usageError("'--source-cert' and '--source-cert-key' must be used together");
        }
        TlsFiles tls = new TlsFiles(
                invocation.find(CA_CERTIFICATES),
                invocation.find(CERTIFICATE).map(file -> new TlsFiles.Identity(file, invocation.get(KEY))));
        return connector(invocation, tls, url.login(), CONNECT_HINT);
    }

    private static int follow(CliInvocation invocation) {
        if (!invocation.get(SOURCE).contains("://")
                || url(invocation).database().isPresent()) {
            throw invocation.usageError("'--follow' needs the URL of a server, without a database");
        }
        if (invocation.has(EXISTING) || invocation.has(CHECKPOINT_FILE)) {
            throw invocation.usageError(
                    "'--follow' starts with an empty Synap, so '--existing' and '--state' do not apply");
        }
        if (!Files.isDirectory(invocation.get(SPOOL))
                || !Files.isWritable(invocation.get(SPOOL))
                || invocation.get(SPOOL_MAX) < 1) {
            throw invocation.usageError("'--spool' must be a writable directory, and '--spool-max' more than 0");
        }
        RedisUrl url = url(invocation);
        ServerAddress synap = ConfigAndSlowlogCliCommands.address(invocation);
        var connector = sourceConnector(invocation, url);
        RedisNodeConnections source;
        try {
            source = new RedisNodeConnections(url.address(), connector);
        } catch (SynapClientException e) {
            throw asSourceFailure(e, url.address());
        }
        try (source) {
            var settings = new RedisFollower.Settings(
                    connector,
                    () -> connect(invocation, synap),
                    invocation.get(SPOOL),
                    invocation.get(SPOOL_MAX),
                    invocation.deadlineOr(DEADLINE));
            return new RedisFollower(source, settings, invocation.output()).run();
        }
    }

    /**
     * Makes keys expire again. A replay suspends expiry while it runs, and cannot undo that if it is killed.
     */
    private static int restoreTtls(CliInvocation invocation) {
        try (RedisNodeConnections nodes = connect(invocation, ConfigAndSlowlogCliCommands.address(invocation))) {
            long restored = SuspendedExpiry.restore(nodes, /* withFields= */ true);
            var _ = RedisImportTarget.of(nodes, /* replaces= */ true).sync();
            invocation
                    .output()
                    .result(new CliResultBuilder().number("restored", restored).build());
            return ExitCodes.OK;
        }
    }

    /** Attributes a failure to the Redis source, so that the user does not mistake it for a Synap failure. */
    static SynapClientException asSourceFailure(SynapClientException failure, ServerAddress redis) {
        String start = "Redis at " + redis;
        if (failure.kind() == ErrorCode.Kind.REJECTED) {
            String login =
                    failure.code().equals("NOAUTH") ? " Put the password into the URL or " + PASSWORD_VARIABLE : "";
            return SynapClientException.ofServer(failure.code(), start + " answers: " + failure.detail() + login);
        }
        String reason = failure.detail().contains("PKIX")
                ? "its certificate is not trusted; specify its CA with --source-cacert FILE"
                : failure.detail() + (failure.is(ClientFault.NOT_CONNECTED) ? "" : "; " + CONNECT_HINT);
        return SynapClientException.of(ClientFault.NOT_CONNECTED, start + " cannot be read: " + reason, failure);
    }

    /** Connects to each shard group of Synap. */
    static RedisNodeConnections connect(CliInvocation invocation, ServerAddress address) {
        return new RedisNodeConnections(
                address,
                connector(invocation, invocation.tls(), invocation.credentials(), ConfigAndSlowlogCliCommands.ADVICE));
    }

    private static Function<ServerAddress, CliRespConnection> connector(
            CliInvocation invocation, TlsFiles tls, CliCredentials login, String advice) {
        Duration deadline = invocation.deadlineOr(DEADLINE);
        return address -> {
            CliRespConnection connection =
                    new CliRespConnection(address, tls, deadline, StandardCharsets.ISO_8859_1, advice);
            try {
                connection.logIn(login);
                return connection;
            } catch (SynapClientException e) {
                connection.close();
                throw e;
            }
        };
    }

    static CliResultBuilder counts(RedisImportCheckpoint checkpoint) {
        return new CliResultBuilder()
                .number("imported", checkpoint.imported)
                .number("expired", checkpoint.expired)
                .number("libraries", checkpoint.libraries);
    }
}
