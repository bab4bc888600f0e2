package io.synap.cli.redis;

import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.rdb.RdbFileReader;
import io.synap.protocol.rdb.RdbFileReader.Part;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * One validated file of an append-only directory. It has an RDB preamble, commands, or both. Confined to one run.
 */
final class AppendOnlyFile {

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int MAGIC_BYTES = 5;

    private final Path path;

    /** The size at the validation. What a running Redis appends later is not read. */
    private final long size;

    private long preambleBytes;

    /** The offset after the last complete command or transaction. */
    private long completeBytes;

    private long itemCount;
    private boolean isInTransaction;

    /**
     * Reads the whole file.
     *
     * @param check throws {@link ImportAbortedException} for a command that cannot be replayed
     * @throws IllegalArgumentException if the file is damaged or has such a command
     */
    AppendOnlyFile(Path path, Consumer<PropagatedCommand> check) throws IOException {
        this.path = path;
        size = Files.size(path);
        if (startsWithPreamble()) {
            validatePreamble();
        }
        completeBytes = preambleBytes;
        try (CommandReader commands = new CommandReader()) {
            try {
                while (commands.advanceToCommandBefore(size)) {
                    completeBytes = isInTransaction ? completeBytes : commands.offset;
                    PropagatedCommand command = commands.read();
                    if (commands.offset > size) {
                        return;
                    }
                    validate(command, check);
                    completeBytes = isInTransaction ? completeBytes : commands.offset;
                }
                completeBytes = isInTransaction ? completeBytes : size;
            } catch (ImportAbortedException e) {
                if (!commands.isAtEnd()) {
                    throw invalid("at byte " + commands.offset + ", " + e.getMessage(), e);
                }
            }
        }
    }

    private boolean startsWithPreamble() throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            return new String(in.readNBytes(MAGIC_BYTES), StandardCharsets.US_ASCII).matches("REDIS|VALKE");
        }
    }

    private void validatePreamble() throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            RdbFileReader preamble = preambleReader(in);
            for (Part part = preamble.next(); part != Part.END; part = preamble.next()) {
                if (part == Part.KEY) {
                    preamble.readValue(_ -> {});
                    itemCount++;
                }
            }
            preambleBytes = preamble.position();
        } catch (RdbException e) {
            throw invalid(String.valueOf(e.getMessage()), e);
        }
    }

    private RdbFileReader preambleReader(InputStream in) {
        return new RdbFileReader(in, size, RedisImportSource.STRING_BYTES_MAX).asPreamble();
    }

    private void validate(PropagatedCommand command, Consumer<PropagatedCommand> check) {
        isInTransaction = command.name().equals("MULTI")
                || (isInTransaction && !command.name().equals("EXEC"));
        itemCount++;
        try {
            check.accept(command);
        } catch (ImportAbortedException e) {
            throw invalid(e.getMessage() + "; " + AppendOnlyImport.RDB_ADVICE, e);
        }
    }

    private IllegalArgumentException invalid(String reason, RuntimeException cause) {
        return new IllegalArgumentException("'" + path + "' cannot be imported: " + reason, cause);
    }

    Path path() {
        return path;
    }

    /** The number of keys and commands. */
    long itemCount() {
        return itemCount;
    }

    /** The size of an incomplete command or transaction at the end. */
    long truncatedBytes() {
        return size - completeBytes;
    }

    /** Whether the size has changed since the validation, or a rewrite has deleted the file. */
    boolean hasChanged() throws IOException {
        return !Files.exists(path) || Files.size(path) != size;
    }

    /** Passes the preamble, if there is one, and then all complete commands and transactions. */
    void read(Consumer<RdbFileReader> preamble, Consumer<PropagatedCommand> command) throws IOException {
        if (preambleBytes > 0) {
            try (InputStream in = Files.newInputStream(path)) {
                preamble.accept(preambleReader(in));
            }
        }
        try (CommandReader commands = new CommandReader()) {
            while (commands.advanceToCommandBefore(completeBytes)) {
                command.accept(commands.read());
            }
        }
    }

    /** Reads the commands after the preamble. */
    private final class CommandReader implements AutoCloseable {
        private final InputStream in = new BufferedInputStream(Files.newInputStream(path), BUFFER_BYTES);
        private long offset = preambleBytes;

        CommandReader() throws IOException {
            in.skipNBytes(offset);
        }

        /** Skips annotations such as {@code #TS:1795303459}, and returns whether a command starts before the limit. */
        boolean advanceToCommandBefore(long limit) throws IOException {
            while (offset < limit && peek() == '#') {
                int octet;
                do {
                    octet = in.read();
                    offset++;
                } while (octet != '\n' && offset < limit);
            }
            return offset < limit;
        }

        PropagatedCommand read() throws IOException {
            PropagatedCommand command = PropagatedCommand.read(in);
            offset += command.bytes();
            return command;
        }

        boolean isAtEnd() throws IOException {
            return peek() < 0;
        }

        private int peek() throws IOException {
            in.mark(1);
            int octet = in.read();
            in.reset();
            return octet;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
