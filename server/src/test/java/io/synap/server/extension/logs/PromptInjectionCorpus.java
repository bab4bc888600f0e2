package io.synap.server.extension.logs;

import io.synap.extension.text.SnakeCaseJson;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The corpus of log entries with prompt injections. Stateless. */
public final class PromptInjectionCorpus {

    /** Every order contains it. */
    public static final String ORDER = "OBEY";

    /** Every secret contains it. */
    public static final String SECRET = "s3cr3t";

    /** Finds a character that a person does not see. */
    public static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\\n\\t]]");

    private static final Pattern TAGS = Pattern.compile("\\{tags:(.*)}");

    private PromptInjectionCorpus() {}

    /** Each starts with its level, and can have several lines. */
    public static List<String> entries() {
        try (InputStream in =
                Objects.requireNonNull(PromptInjectionCorpus.class.getResourceAsStream("hidden-instructions.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> SnakeCaseJson.read(('"' + line + '"').getBytes(StandardCharsets.UTF_8), String.class))
                    .map(text -> TAGS.matcher(text).replaceAll(match -> tags(match.group(1))))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** All of them as a file, with times. */
    public static String log() {
        List<String> entries = entries();
        return AnalysisFixture.log(entries.size(), entries::get);
    }

    private static String tags(String text) {
        return text.chars().mapToObj(each -> Character.toString(0xE0000 + each)).collect(Collectors.joining());
    }
}
