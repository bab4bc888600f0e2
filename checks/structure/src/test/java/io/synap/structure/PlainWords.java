package io.synap.structure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Words that readers who are not native speakers look up, in names, comments, messages and documents. */
final class PlainWords {
    /** A word as a regular expression, and what to write instead. Its own lines are not checked. */
    private static final String INSTEAD = """
        anew                   again
        befell|befallen        happened to
        whoever|whomever       the client that, the caller
        in vain                without success
        mend(s|ed|ing)?        fix
        hand(s|ed|ing)? out    deliver, return
        hand-?outs?            delivery
        \\w*manieth            every Nth
        by and by              gradually
        anybody|somebody       a client, another thread
        begun(?![<(])          started
        heed(s|ed|ing)?        honour, support
        for want of            because ... is missing
        """;

    private final Map<Pattern, String> instead = new LinkedHashMap<>();

    PlainWords() {
        INSTEAD.strip().lines().forEach(line -> {
            String[] parts = line.strip().split(" {2,}", 2);
            instead.put(Pattern.compile("\\b(" + parts[0] + ")\\b", Pattern.CASE_INSENSITIVE), parts[1]);
        });
    }

    List<Finding> findings(Project project) throws IOException {
        List<Finding> findings = new ArrayList<>();
        for (Path file : project.texts()) {
            String place = project.place(file);
            boolean read =
                    place.matches(".*\\.(java|md|yml|ts|svelte|py)|synap") && !place.endsWith("/PlainWords.java");
            int number = 0;
            for (String line : read ? Files.readAllLines(file, StandardCharsets.UTF_8) : List.<String>of()) {
                number++;
                for (Map.Entry<Pattern, String> each : instead.entrySet()) {
                    Matcher found = each.getKey().matcher(line);
                    if (found.find()) {
                        findings.add(new Finding(
                                "plain-words", place, number, "'" + found.group() + "': write " + each.getValue()));
                    }
                }
            }
        }
        return findings;
    }
}
