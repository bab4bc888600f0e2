package io.synap.cli.redis;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.OutputFile;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.ProgressBar;
import io.synap.cli.resp.ConfigAndSlowlogCliCommands;
import io.synap.protocol.rdb.RdbFileWriter;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** The command {@code export}. Stateless. */
public final class RdbExportCommand {

    private static final CliParameter<Path> FILE =
            CliParameter.file("FILE", "", "The RDB file. It is replaced when the export is complete.");

    private record Export(RdbExporter exporter, RdbFileWriter file, WriteCounter.Change change) {}

    private RdbExportCommand() {}

    public static CliCommand command() {
        return new CliCommand(
                        "export",
                        "Write all keys and functions to an RDB file for Valkey or Redis. Exit code 1 if a key was"
                                + " skipped.",
                        FILE,
                        ConfigAndSlowlogCliCommands.ADDRESS)
                .runs(RdbExportCommand::run);
    }

    private static int run(CliInvocation run) throws IOException {
        Export done = OutputFile.writeDurably(run.get(FILE), (channel, folder) -> write(run, channel, folder));
        return report(done.exporter(), done.file(), done.change(), run.output());
    }

    private static Export write(CliInvocation run, FileChannel channel, Path folder) throws IOException {
        try (RedisNodeConnections nodes = RedisImportCommand.connect(run, ConfigAndSlowlogCliCommands.address(run))) {
            RdbFileWriter writer = new RdbFileWriter(channel);
            String before = WriteCounter.read(nodes);
            RdbExporter exporter = export(nodes, writer, folder, run.output());
            WriteCounter.Change change = WriteCounter.compare(before, WriteCounter.read(nodes));
            if (nodes.haveSlotsMoved(nodes.first())) {
                throw new IOException("a shard has migrated during the export, so keys can be missing; repeat it");
            }
            writer.finish();
            return new Export(exporter, writer, change);
        }
    }

    private static RdbExporter export(RedisNodeConnections nodes, RdbFileWriter writer, Path folder, CliOutput output) {
        try (KeyFingerprints seen = new KeyFingerprints(folder);
                ProgressBar progress = output.progress("export", 0)) {
            RdbExporter exporter = new RdbExporter(writer, seen, progress);
            exporter.export(nodes);
            return exporter;
        }
    }

    private static int report(RdbExporter exporter, RdbFileWriter file, WriteCounter.Change change, CliOutput output) {
        output.note("an RDB file cannot contain queues, the settings and offsets of topics, the settings of rooms other"
                + " than memory_bytes, users, and the server's own rooms (" + exporter.internalRooms() + ")");
        if (exporter.hasSuspendedExpiry()) {
            output.note("'import redis --follow' has suspended expiry; the file has the TTLs of its source");
        }
        if (change == WriteCounter.Change.WRITES) {
            output.note("the server executed writes during the export, so the file is not a point-in-time snapshot");
        }
        CliResultBuilder results = new CliResultBuilder()
                .number("exported", exporter.results.imported)
                .number("libraries", exporter.results.libraries)
                .number("bytes", file.size())
                .text("needs", file.needsValkey() ? "Valkey 9" : "Redis 7.0 or Valkey")
                .text(
                        "changed",
                        switch (change) {
                            case NONE -> "no";
                            case UNKNOWN -> "unknown";
                            case WRITES -> "yes";
                        });
        return exporter.results.print(results, output);
    }
}
