package io.synap.cli.redis;

import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.ProgressBar;
import io.synap.client.error.SynapClientException;
import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.Plural;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * One import of an append-only directory of Redis 7 or later. It validates all files, loads the base, and replays the
 * later commands. As in Redis, nothing expires during the replay, because a later command can extend a TTL that has
 * passed by now. Confined to one run.
 */
final class AppendOnlyImport {

    static final String RDB_ADVICE = "load the directory in Redis, run SAVE, and import the RDB file";

    /** The arguments of the XADD with which a base without an RDB preamble creates an empty stream. */
    private static final List<String> EMPTY_STREAM_ARGUMENTS = List.of("MAXLEN", "0", "0-1", "X", "Y");

    private final AppendOnlyManifest manifest;
    private final Supplier<RedisNodeConnections> synap;
    private final CliOutput output;
    private final CommandTranslator translator;
    private final SuspendedExpiry expiry = new SuspendedExpiry();
    private final RedisImportCheckpoint results = new RedisImportCheckpoint();
    private final List<AppendOnlyFile> files = new ArrayList<>();

    /** @param synap opens connections to all shard groups */
    AppendOnlyImport(AppendOnlyManifest manifest, Supplier<RedisNodeConnections> synap, CliOutput output) {
        this.manifest = manifest;
        this.synap = synap;
        this.output = output;
        translator = new CommandTranslator(output);
    }

    /** Imports the directory, prints the report, and returns the exit code. */
    int run() throws IOException {
        validateFiles();
        String problem = "";
        long writes;
        try (RedisNodeConnections nodes = synap.get()) {
            RedisImportTarget target = RedisImportTarget.of(nodes, /* replaces= */ true);
            nodes.requireAllSlots();
            target.requireNoKeys("an append-only directory");
            target.requireNoLibraries("an append-only directory");
            results.countEvictions(target);
            CommandReplayer replayer = new CommandReplayer(target, expiry, translator, Optional.empty());
            try {
                replayFiles(replayer);
                // A flush or SWAPDB misses a shard that has migrated meanwhile, without an error.
                nodes.requireAllSlots();
                var _ = target.sync();
                results.countEvictions(target);
            } catch (ImportAbortedException | SynapClientException | RdbException e) {
                problem = RedisFollower.explain(e);
            } catch (IOException e) {
                problem = FilePaths.explain(e);
            } catch (UncheckedIOException e) {
                problem = FilePaths.explain(Objects.requireNonNull(e.getCause()));
            }
            writes = replayer.writes();
        }
        return report(writes, problem, expiry.resume(synap, output));
    }

    private void validateFiles() throws IOException {
        for (Path path : manifest.files()) {
            AppendOnlyFile file = new AppendOnlyFile(path, this::requireReplayable);
            files.add(file);
            if (file.truncatedBytes() == 0) {
                continue;
            }
            // A crash can cut only the file that Redis appends to.
            if (files.size() < manifest.files().size()) {
                throw new IllegalArgumentException(
                        "'" + path + "' cannot be imported: it ends within a command or a transaction");
            }
            results.skip(
                    "the file ends with " + Plural.of(file.truncatedBytes(), "byte")
                            + " of an incomplete command or transaction",
                    path.getFileName());
        }
    }

    /** A directory that was upgraded from Redis 6 can have scripts and relative TTLs until its first rewrite. */
    private void requireReplayable(PropagatedCommand command) {
        boolean isRelativeRestore = command.name().equals("RESTORE")
                && !command.word(2).equals("0")
                && IntStream.range(4, command.words().size())
                        .noneMatch(at -> command.word(at).equals("ABSTTL"));
        if (isRelativeRestore || command.name().startsWith("EVAL")) {
            throw new ImportAbortedException("it has " + command.name() + " in the form of Redis 6 or earlier");
        }
        translator.translate(command).forEach(expiry::applyTo);
    }

    private void replayFiles(CommandReplayer replayer) throws IOException {
        long total = files.stream().mapToLong(AppendOnlyFile::itemCount).sum();
        try (ProgressBar progress = output.progress("import", total)) {
            for (AppendOnlyFile file : files) {
                boolean isBase = manifest.hasBase() && file.equals(files.getFirst());
                var _ = replayer.apply(PropagatedCommand.of("SELECT", 0));
                file.read(
                        preamble -> replayer.loadSnapshot(preamble, results, output, () -> progress.advance(1)),
                        command -> {
                            for (PropagatedCommand each : equivalents(command, isBase)) {
                                var _ = replayer.apply(each);
                            }
                            progress.advance(1);
                        });
                replayer.receiveReplies();
            }
        }
    }

    private static List<PropagatedCommand> equivalents(PropagatedCommand command, boolean isInBase) {
        // The validation has found each transaction complete. Without MULTI, no size limit applies to it.
        if (command.name().equals("MULTI") || command.name().equals("EXEC")) {
            return List.of();
        }
        // The XSETID that follows can lower the last id to 0-0, which Synap refuses once an event has had a higher one.
        if (isInBase && createsEmptyStream(command)) {
            return List.of(
                    PropagatedCommand.of("XGROUP", "CREATE", command.key(), "import", "$", "MKSTREAM"),
                    PropagatedCommand.of("XGROUP", "DESTROY", command.key(), "import"));
        }
        return List.of(command);
    }

    private static boolean createsEmptyStream(PropagatedCommand command) {
        return command.name().equals("XADD")
                && IntStream.range(2, command.words().size())
                        .mapToObj(command::word)
                        .toList()
                        .equals(EMPTY_STREAM_ARGUMENTS);
    }

    /** Each problem is an error message, or empty if there was no error. */
    private int report(long writes, String problem, String ttlProblem) throws IOException {
        CliResultBuilder summary = RedisImportCommand.counts(results).number("writes", writes);
        if (hasRedisWrittenMeanwhile()) {
            output.note("the copy is stale: Redis wrote to the directory during the import; stop it, or use --follow");
            summary.flag("stale", true);
        }
        if (!problem.isEmpty()) {
            output.note("the import is incomplete; empty Synap before you repeat it, or " + RDB_ADVICE);
            summary.text("problem", problem);
        }
        if (!ttlProblem.isEmpty()) {
            summary.text("ttls", ttlProblem);
        }
        int exitCode = results.print(summary, output);
        return problem.isEmpty() && ttlProblem.isEmpty() ? exitCode : ExitCodes.NEGATIVE;
    }

    private boolean hasRedisWrittenMeanwhile() throws IOException {
        return files.getLast().hasChanged()
                || !AppendOnlyManifest.read(manifest.path()).equals(manifest);
    }
}
