package io.synap.logs.query.logql;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;

/** Expands the replacement of a regular expression, as Go does. Stateless. */
final class RegexReplacement {
    private static final Pattern REFERENCE = Pattern.compile("\\$(\\$|\\w+|\\{\\w+\\})");

    private RegexReplacement() {}

    /** Puts the groups of a match in place of $1, $name and ${name}. An unknown group is empty, and $$ is a dollar sign. */
    static String expand(String replacement, Matcher match) {
        StringBuilder text = new StringBuilder();
        Matcher reference = REFERENCE.matcher(replacement);
        int next = 0;
        while (reference.find()) {
            String name = reference.group().substring(1).replace("{", "").replace("}", "");
            int group = name.matches("[0-9]{1,4}")
                    ? Integer.parseInt(name)
                    : match.pattern().namedGroups().getOrDefault(name, Integer.MAX_VALUE);
            String value = name.equals("$") ? name : group <= match.groupCount() ? match.group(group) : null;
            GoTemplate.checkLength(text.append(replacement, next, reference.start())
                    .append(value == null ? "" : value)
                    .length());
            next = reference.end();
        }
        return text.append(replacement, next, replacement.length()).toString();
    }
}
