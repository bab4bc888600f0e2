package io.synap.server.core.security;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Maps the claims of a token to grants. Immutable, thread-safe.
 *
 * <p>A rule has a resource such as {@code stream:team-${teams}}, actions, and optionally a condition such as
 * {@code if roles=staff}. It yields one grant for each value of the claim in its resource. A value is literal text, never
 * a pattern.
 */
public final class ClaimGrantRules {
    private static final int GRANTS_MAX = 1_000;

    /** Excludes {@code ${user}}, which {@link EffectivePermissions} replaces. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(?!user})([^{}]+)}");

    private static final Pattern CLAUSE = Pattern.compile("(.*?)(?: +if +([^= ]+) *= *(.+))?", Pattern.DOTALL);

    /** @param conditionClaim the claim that must contain the value; empty if the rule always applies */
    private record Rule(PermissionGrant template, String conditionClaim, String conditionValue) {}

    private final List<Rule> rules = new ArrayList<>();

    /**
     * Parses rules.
     *
     * @param clauses for each resource, clauses of the form {@code ACTIONS [if CLAIM=VALUE]}, separated by semicolons
     * @throws SynapException INVALID_ARGUMENT
     */
    public ClaimGrantRules(Map<String, String> clauses) {
        clauses.forEach((resource, text) -> {
            for (String clause : text.split(";", -1)) {
                rules.add(parse(resource, clause.strip()));
            }
        });
    }

    private static Rule parse(String resource, String clause) {
        Matcher parts = CLAUSE.matcher(clause);
        boolean hasCondition = parts.matches() && parts.group(2) != null;
        PermissionGrant template =
                PermissionGrant.of(resource, List.of(parts.group(1).split(" *, *", -1)));
        if (template.permissions().contains(Permission.ADMIN)) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "an identity provider cannot give the action admin");
        }
        // After a backslash or in a character class, a value would not be literal.
        if (resource.contains("${") && (resource.contains("\\") || resource.contains("["))) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "a resource with a claim cannot contain \\ or [");
        }
        return hasCondition ? new Rule(template, parts.group(2), parts.group(3)) : new Rule(template, "", "");
    }

    /** @throws SynapException WRONG_CREDENTIALS if the claims yield too many grants */
    public List<PermissionGrant> grantsOf(JsonNode claims) {
        List<PermissionGrant> grants = new ArrayList<>();
        for (Rule rule : rules) {
            if (!rule.conditionClaim().isEmpty()
                    && !values(claims, rule.conditionClaim()).contains(rule.conditionValue())) {
                continue;
            }
            PermissionGrant template = rule.template();
            boolean hasClaim = PLACEHOLDER.matcher(template.resource()).find();
            for (String resource : expand(template.resource(), claims)) {
                PermissionGrant grant =
                        new PermissionGrant(resource, template.permissions(), template.deniesDangerous(), hasClaim);
                if (isInternal(template) || !isInternal(grant)) {
                    grants.add(grant);
                }
            }
            checkCount(grants.size());
        }
        return grants;
    }

    /** Whether a grant names the server's internal rooms or queues. Only a rule may do that, not a claim. */
    private static boolean isInternal(PermissionGrant grant) {
        return grant.pattern().replace("\\", "").startsWith(ReservedNames.PREFIX);
    }

    /** Returns a resource for each combination of the values of the template's claims. */
    private static List<String> expand(String template, JsonNode claims) {
        Matcher placeholder = PLACEHOLDER.matcher(template);
        if (!placeholder.find()) {
            return List.of(template);
        }
        String prefix = template.substring(0, placeholder.start());
        List<String> suffixes = expand(template.substring(placeholder.end()), claims);
        List<String> resources = new ArrayList<>();
        for (String value : values(claims, placeholder.group(1))) {
            String literal = PermissionGrant.escape(value).replace("${", "$\\{");
            suffixes.stream()
                    .map(suffix -> prefix + literal + suffix)
                    .filter(resource -> resource.length() <= PermissionGrant.RESOURCE_CHARS_MAX)
                    .forEach(resources::add);
            checkCount(resources.size());
        }
        return resources;
    }

    private static void checkCount(int grants) {
        if (grants > GRANTS_MAX) {
            throw new SynapException(
                    ErrorCode.WRONG_CREDENTIALS, "the token's claims yield more than " + GRANTS_MAX + " grants");
        }
    }

    /**
     * Returns the non-empty strings, integers and booleans of a claim, which can be an array. Scopes are separated by
     * spaces (RFC 8693, section 4.2).
     *
     * @param name the name of a claim, or else a dotted path to a nested one
     */
    public static List<String> values(JsonNode claims, String name) {
        JsonNode claim = claims;
        for (String step : claims.has(name) ? new String[] {name} : name.split("\\.", -1)) {
            claim = claim.path(step);
        }
        boolean isScope = name.equals("scope") || name.equals("scp");
        return (claim.isArray() ? claim.valueStream() : Stream.of(claim))
                .filter(value -> value.isTextual() || value.isIntegralNumber() || value.isBoolean())
                .map(JsonNode::asText)
                .flatMap(text -> isScope ? Stream.of(text.split(" ", -1)) : Stream.of(text))
                .filter(text ->
                        !text.isEmpty() && StandardCharsets.UTF_8.newEncoder().canEncode(text))
                .toList();
    }
}
