package io.synap.cli.command;

import io.synap.protocol.text.FilePaths;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;

/** Reads the values of arguments, which can be in files. Stateless. */
public final class CliValueReader {
    /** The maximum size of a value in bytes, which is more than any server accepts. */
    static final int BYTES_MAX = 512 * 1024 * 1024;

    /** The file name for standard input and output. */
    public static final String STDIO_NAME = "-";

    private CliValueReader() {}

    /**
     * Returns standard input for {@code -}, a file for {@code @FILE}, and the argument itself in UTF-8 for anything else.
     * {@code @@} is an at sign at the start of a text.
     *
     * @throws IllegalArgumentException if the file cannot be read
     */
    public static byte[] read(String argument, InputStream in) {
        try {
            if (argument.equals(STDIO_NAME)) {
                return readBounded(in, "standard input");
            }
            if (argument.startsWith("@@")) {
                return argument.substring(1).getBytes(StandardCharsets.UTF_8);
            }
            if (argument.startsWith("@")) {
                return readFile(argument.substring(1), in);
            }
            return argument.getBytes(StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As {@link #read}, and decodes base64. */
    public static byte[] readBase64(String argument, InputStream in) {
        String text = new String(read(argument, in), StandardCharsets.US_ASCII).replaceAll("\\s", "");
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the value is not valid base64");
        }
    }

    /** Opens a file; {@code -} is standard input. */
    public static InputStream open(Path file, InputStream in) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IllegalArgumentException("'" + file + "' is a directory");
        }
        return file.toString().equals(STDIO_NAME) ? in : Files.newInputStream(file);
    }

    private static byte[] readFile(String name, InputStream in) throws IOException {
        try (InputStream content = open(FilePaths.of(name), in)) {
            return readBounded(content, "'" + name + "'");
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(
                    "no such file: '" + name + "'; use @@ for a value that starts with @", e);
        }
    }

    private static byte[] readBounded(InputStream in, String source) throws IOException {
        byte[] bytes = in.readNBytes(BYTES_MAX + 1);
        if (bytes.length > BYTES_MAX) {
            throw new IllegalArgumentException(source + " holds more than " + BYTES_MAX + " bytes");
        }
        return bytes;
    }
}
