package io.synap.cli.redis;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The manifest of an append-only directory of Redis 7 or later, which has lines such as
 * {@code file appendonly.aof.2.base.rdb seq 2 type b}. Immutable.
 *
 * @param files the files in the order of loading: the base, if there is one, and then the incremental files
 */
record AppendOnlyManifest(Path path, List<Path> files, boolean hasBase) {

    private static final String SUFFIX = ".manifest";
    private static final String DEFAULT_DIRECTORY = "appendonlydir";
    private static final int FILE_BYTES_MAX = 1 << 20;

    /** The suffix that Redis appends to {@code appendfilename}. A base file from Redis 6 has none. */
    private static final Pattern PART_SUFFIX = Pattern.compile("\\.\\d+\\.(base|incr)\\.(rdb|aof)$");

    private static final Pattern WORD = Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\"|\\S+");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:x(\\p{XDigit}{2})|(.))");

    /**
     * Returns the manifest if the source is one, or is a directory. Returns empty for any other file.
     *
     * @throws IllegalArgumentException if the manifest is invalid or missing, or the source is only one of its files
     */
    static Optional<AppendOnlyManifest> of(Path source) throws IOException {
        if (Files.isDirectory(source)) {
            return Optional.of(read(findIn(source)));
        }
        String name = String.valueOf(source.getFileName());
        if (name.endsWith(SUFFIX)) {
            return Optional.of(read(source));
        }
        Path manifest = source.resolveSibling(PART_SUFFIX.matcher(name).replaceFirst("") + SUFFIX);
        if (Files.isRegularFile(manifest)) {
            throw new IllegalArgumentException("'" + source + "' has only a part of the data of an append-only"
                    + " directory; import '" + manifest + "', which lists all parts");
        }
        return Optional.empty();
    }

    /** Returns the append-only directory beside an RDB file, if Redis has written to it after that file. */
    static Optional<Path> newerDirectoryBeside(Path rdbFile) throws IOException {
        Path directory = rdbFile.resolveSibling(DEFAULT_DIRECTORY);
        if (!Files.isRegularFile(rdbFile) || !Files.isDirectory(directory) || !Files.isReadable(directory)) {
            return Optional.empty();
        }
        long savedMillis = Files.getLastModifiedTime(rdbFile).toMillis();
        try (Stream<Path> files = Files.list(directory)) {
            return files.anyMatch(file -> file.toFile().lastModified() > savedMillis)
                    ? Optional.of(directory)
                    : Optional.empty();
        }
    }

    private static Path findIn(Path directory) throws IOException {
        List<Path> manifests;
        try (Stream<Path> files = Files.list(directory)) {
            // Redis writes a manifest under a temporary name first, and macOS adds hidden files to archives.
            manifests = files.filter(file -> file.getFileName().toString().endsWith(SUFFIX))
                    .filter(file -> !file.getFileName().toString().matches("(temp-|\\._).*"))
                    .limit(2)
                    .toList();
        }
        if (manifests.isEmpty()) {
            throw new IllegalArgumentException("'" + directory + "' is a directory without a file *" + SUFFIX
                    + "; name an RDB file, or an append-only directory such as " + DEFAULT_DIRECTORY);
        }
        if (manifests.size() > 1) {
            throw new IllegalArgumentException("'" + directory + "' has several files *" + SUFFIX + "; name one");
        }
        return manifests.getFirst();
    }

    static AppendOnlyManifest read(Path path) throws IOException {
        if (Files.size(path) > FILE_BYTES_MAX) {
            throw invalid(path, "it is too large for the manifest of an append-only directory");
        }
        List<Path> files = new ArrayList<>();
        boolean hasBase = false;
        int number = 0;
        // Quoted names have escapes for single bytes, so the bytes are decoded as UTF-8 only after unquoting.
        for (String line : Files.readAllLines(path, StandardCharsets.ISO_8859_1)) {
            number++;
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            Map<String, String> fields = fields(line);
            String name = fields.getOrDefault("file", "");
            String type = fields.getOrDefault("type", "");
            if (name.isEmpty() || name.contains("/") || !type.matches(hasBase ? "[hi]" : "[bhi]")) {
                throw invalid(path, "line " + number + " is not of the form 'file NAME seq NUMBER type b|h|i'");
            }
            // The type h marks a file that a rewrite has replaced.
            if (type.equals("h")) {
                continue;
            }
            Path file = path.resolveSibling(name);
            if (!Files.isRegularFile(file) || files.contains(file)) {
                throw invalid(path, "line " + number + " lists '" + file + "', which is missing or is listed twice");
            }
            hasBase |= type.equals("b");
            files.add(type.equals("b") ? 0 : files.size(), file);
        }
        if (files.isEmpty()) {
            throw invalid(path, "it lists no file");
        }
        return new AppendOnlyManifest(path, List.copyOf(files), hasBase);
    }

    private static Map<String, String> fields(String line) {
        List<String> words =
                WORD.matcher(line).results().map(AppendOnlyManifest::unquote).toList();
        Map<String, String> fields = new HashMap<>();
        for (int i = 0; i + 1 < words.size(); i += 2) {
            fields.put(words.get(i).toLowerCase(Locale.ROOT), words.get(i + 1));
        }
        return fields;
    }

    private static String unquote(MatchResult word) {
        String bytes = word.group(1) == null
                ? word.group()
                : ESCAPE.matcher(word.group(1)).replaceAll(escape -> Matcher.quoteReplacement(unescape(escape)));
        return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    private static String unescape(MatchResult escape) {
        if (escape.group(1) != null) {
            return Character.toString(HexFormat.fromHexDigits(escape.group(1)));
        }
        int control = "nrtba".indexOf(escape.group(2));
        return control < 0 ? escape.group(2) : "\n\r\t\b\7".substring(control, control + 1);
    }

    private static IllegalArgumentException invalid(Path path, String reason) {
        return new IllegalArgumentException("'" + path + "' cannot be imported: " + reason);
    }
}
