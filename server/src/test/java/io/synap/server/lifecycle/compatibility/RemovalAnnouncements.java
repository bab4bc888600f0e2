package io.synap.server.lifecycle.compatibility;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The names that the first section of the changelog has as code. A released name may be removed only if it is among
 * them. Immutable.
 */
final class RemovalAnnouncements {
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    private final List<String> code;

    RemovalAnnouncements(String changelog) {
        code = CODE.matcher(changelog.split("(?m)^## ", -1)[1])
                .results()
                .map(span -> span.group(1).replaceAll("\\s+", " "))
                .toList();
    }

    /**
     * Returns a message for each removal that is not announced. The options of a removed command, the fields of a
     * removed route and the members of a removed type need no announcement of their own.
     *
     * @param removed lines of {@link PublicApiSurface}
     */
    List<String> missingFor(List<String> removed) {
        return removed.stream()
                .filter(line -> removed.stream().noneMatch(owner -> line.startsWith(owner + " ")))
                .filter(line -> !contains(nameOf(line)))
                .map(line -> "CHANGELOG.md lacks `" + nameOf(line) + "` for the removal of: " + line)
                .toList();
    }

    private boolean contains(String name) {
        Pattern whole = Pattern.compile("(?<![\\w/-])" + Pattern.quote(name) + "(?![\\w/.-])");
        return code.stream().anyMatch(span -> whole.matcher(span).find());
    }

    private static String nameOf(String line) {
        List<String> words = List.of(line.split("\\(", -1)[0].split(" ", -1));
        return switch (words.getFirst()) {
            case "java" -> javaName(words);
            case "cli" -> words.getLast().replaceFirst("^synap_", "").replace('_', ' ');
            case "http" -> words.getLast().replace("?", "");
            default -> words.get(1);
        };
    }

    /** {@code Type} for a type or a constructor, and {@code Type.member} for a method or a field. */
    private static String javaName(List<String> words) {
        String type = words.get(1);
        String simpleName = type.replaceFirst(".*[.$]", "");
        return words.getLast().equals(type) ? simpleName : simpleName + "." + words.getLast();
    }
}
