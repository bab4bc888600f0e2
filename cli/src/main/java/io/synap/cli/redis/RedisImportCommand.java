package io.synap.cli.redis;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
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

    private static final String ADVICE = "check the URL, which starts with rediss:// for TLS";
    private static final String PASSWORD = "REDISCLI_AUTH";

    private static final CliParameter<String> SOURCE = CliParameter.text(
            "SOURCE",
            "",
            "An RDB file, which can be gzipped; - for standard input; or"
                    + " redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], with TLS rediss://. The"
                    + " password can also be in $" + PASSWORD + ".");
    private static final CliParameter<String> EXISTING = CliParameter.choice(
                    "--existing WHAT",
                    "",
                    "What to do with a key that exists: keep (default) or replace.",
                    "keep",
                    "replace")
            .withDefault("keep");
    private static final CliParameter<Path> STATE = CliParameter.file(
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
        CliCommandGroup group = new CliCommandGroup("import", "Copy the data of another system.");
        group.command(
                        "redis",
                        "Copy all keys and functions of Redis or Valkey. Exit code 1 if something was skipped.",
                        SOURCE,
                        FOLLOW,
                        EXISTING,
                        STATE,
                        SPOOL,
                        SPOOL_MAX,
                        CA_CERTIFICATES,
                        CERTIFICATE,
                        KEY,
                        ConfigAndSlowlogCliCommands.ADDRESS)
                .runs(run -> run.has(FOLLOW) ? follow(run) : run(run));
        group.command(
                        "restore-ttls",
                        "Restore suspended TTLs after 'import redis --follow' was killed.",
                        ConfigAndSlowlogCliCommands.ADDRESS)
                .runs(RedisImportCommand::restoreTtls);
        group.implies("--follow", "redis");
        return group;
    }

    private static int run(CliInvocation run) throws IOException {
        Path file = run.get(STATE);
        Optional<RedisImportCheckpoint> saved = RedisImportCheckpoint.load(file);
        if (!Files.isWritable(file.toAbsolutePath().resolveSibling("."))) {
            throw new IllegalArgumentException("'" + file + "' cannot be written; name another file with --state");
        }
        CliOutput output = run.output();
        ServerAddress address = ConfigAndSlowlogCliCommands.address(run);
        try (RedisNodeConnections nodes = connect(run, address);
                RedisImportSource source = source(run)) {
            RedisImportTarget target =
                    RedisImportTarget.of(nodes, run.get(EXISTING).equals("replace"));
            RedisImportCheckpoint state =
                    resumeOrStart(saved, source.identity() + " " + address + " " + run.get(EXISTING), target, output);
            state.writes = state.writes.isEmpty() ? source.writes() : state.writes;
            try (ProgressBar progress = output.progress("import", Math.max(0, source.keyCount() - state.read))) {
                RedisImporter importer = new RedisImporter(target, state, file, output, () -> progress.advance(1));
                source.read(state.position, importer);
                var _ = importer.flushAndSync();
            } catch (RuntimeException e) {
                output.note("the import is incomplete; the same command continues it");
                throw e;
            }
            source.missingSlots().ifPresent(state::skipSlots);
            Files.deleteIfExists(file);
            CliResultBuilder results = counts(state);
            WriteCounter.Change change = WriteCounter.compare(state.writes, source.writes());
            if (change != WriteCounter.Change.NONE) {
                output.note(
                        change == WriteCounter.Change.WRITES
                                ? "the copy is stale: Redis received writes during the import; stop them, or use"
                                        + " --follow"
                                : "the copy is stale if Redis received writes during the import; --follow copies them"
                                        + " too");
            }
            return state.print(change == WriteCounter.Change.WRITES ? results.flag("stale", true) : results, output);
        }
    }

    private static RedisImportCheckpoint resumeOrStart(
            Optional<RedisImportCheckpoint> saved, String identity, RedisImportTarget target, CliOutput output) {
        RedisImportCheckpoint state = saved.orElseGet(RedisImportCheckpoint::new);
        if (state.identity.equals(identity) && target.has(new ImportedKey(state.lastDatabase, state.lastKey, 0))) {
            output.note("continuing after " + Plural.of(state.read, "key"));
            return state;
        }
        if (saved.isPresent()) {
            output.note("the source, the server or an option has changed since the interrupted import; starting again");
        }
        RedisImportCheckpoint fresh = new RedisImportCheckpoint();
        fresh.identity = identity;
        return fresh;
    }

    private static RedisImportSource source(CliInvocation run) throws IOException {
        if (!run.get(SOURCE).contains("://")) {
            return RdbImportSource.open(
                    FilePaths.of(run.get(SOURCE)), run.context().in());
        }
        RedisUrl url = url(run);
        try {
            RedisNodeConnections nodes = new RedisNodeConnections(url.address(), sourceConnector(run, url));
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

    private static RedisUrl url(CliInvocation run) {
        return RedisUrl.parse(run.get(SOURCE), run.context().environment().getOrDefault(PASSWORD, ""));
    }

    private static Function<ServerAddress, CliRespConnection> sourceConnector(CliInvocation run, RedisUrl url) {
        if (run.has(CERTIFICATE) != run.has(KEY)) {
            throw run.usageError("'--source-cert' and '--source-cert-key' must be used together");
        }
        TlsFiles tls = new TlsFiles(
                run.find(CA_CERTIFICATES),
                run.find(CERTIFICATE).map(file -> new TlsFiles.Identity(file, run.get(KEY))));
        return connector(run, tls, url.login(), ADVICE);
    }

    private static int follow(CliInvocation run) {
        if (!run.get(SOURCE).contains("://") || url(run).database().isPresent()) {
            throw run.usageError("'--follow' needs the URL of a server, without a database");
        }
        if (run.has(EXISTING) || run.has(STATE)) {
            throw run.usageError("'--follow' starts with an empty Synap, so '--existing' and '--state' do not apply");
        }
        if (!Files.isDirectory(run.get(SPOOL)) || !Files.isWritable(run.get(SPOOL)) || run.get(SPOOL_MAX) < 1) {
            throw run.usageError("'--spool' must be a writable directory, and '--spool-max' more than 0");
        }
        RedisUrl url = url(run);
        ServerAddress synap = ConfigAndSlowlogCliCommands.address(run);
        var connector = sourceConnector(run, url);
        RedisNodeConnections source;
        try {
            source = new RedisNodeConnections(url.address(), connector);
        } catch (SynapClientException e) {
            throw asSourceFailure(e, url.address());
        }
        try (source) {
            var settings = new RedisFollower.Settings(
                    connector, () -> connect(run, synap), run.get(SPOOL), run.get(SPOOL_MAX), run.deadlineOr(DEADLINE));
            return new RedisFollower(source, settings, run.output()).run();
        }
    }

    private static int restoreTtls(CliInvocation run) {
        try (RedisNodeConnections nodes = connect(run, ConfigAndSlowlogCliCommands.address(run))) {
            long restored = SuspendedExpiry.restore(nodes, /* withFields= */ true);
            var _ = RedisImportTarget.of(nodes, /* replaces= */ true).sync();
            run.output()
                    .result(new CliResultBuilder().number("restored", restored).build());
            return ExitCodes.OK;
        }
    }

    /** Attributes a failure to the Redis source, so that the user does not mistake it for a Synap failure. */
    static SynapClientException asSourceFailure(SynapClientException failure, ServerAddress redis) {
        String start = "Redis at " + redis;
        if (failure.kind() == ErrorCode.Kind.REJECTED) {
            String login = failure.code().equals("NOAUTH") ? " Put the password into the URL or " + PASSWORD : "";
            return SynapClientException.ofServer(failure.code(), start + " answers: " + failure.detail() + login);
        }
        String reason = failure.detail().contains("PKIX")
                ? "its certificate is not trusted; specify its CA with --source-cacert FILE"
                : failure.detail() + (failure.is(ClientFault.NOT_CONNECTED) ? "" : "; " + ADVICE);
        return SynapClientException.of(ClientFault.NOT_CONNECTED, start + " cannot be read: " + reason, failure);
    }

    /** Connects to each shard group of Synap. */
    static RedisNodeConnections connect(CliInvocation run, ServerAddress address) {
        return new RedisNodeConnections(
                address, connector(run, run.tls(), run.credentials(), ConfigAndSlowlogCliCommands.ADVICE));
    }

    private static Function<ServerAddress, CliRespConnection> connector(
            CliInvocation run, TlsFiles tls, CliCredentials login, String advice) {
        Duration deadline = run.deadlineOr(DEADLINE);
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

    static CliResultBuilder counts(RedisImportCheckpoint state) {
        return new CliResultBuilder()
                .number("imported", state.imported)
                .number("expired", state.expired)
                .number("libraries", state.libraries);
    }
}
