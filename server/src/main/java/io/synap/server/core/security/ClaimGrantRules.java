package io.synap.server.core.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

    private static final Pattern KEYS = Pattern.compile("keys\\((.+)\\)");

    /** A claim for which a rule has found no value. The resource is written as in the rule. */
    public record MissingClaim(String resource, String claim, String reason) {}

    private record ClaimUse(String resource, String claim) {}

    /** @param conditionClaim the claim that must contain the value; empty if the rule always applies */
    private record Rule(PermissionGrant template, String conditionClaim, String conditionValue) {}

    private final List<Rule> rules = new ArrayList<>();
    private final Set<ClaimUse> claimUses = new LinkedHashSet<>();

    /**
     * Parses rules.
     *
     * @param clauses for each resource, clauses of the form {@code ACTIONS [if CLAIM=VALUE]}, separated by semicolons
     * @throws SynapException INVALID_ARGUMENT
     */
    public ClaimGrantRules(Map<String, String> clauses) {
        clauses.forEach((resource, text) -> {
            PLACEHOLDER.matcher(resource).results().forEach(use -> claimUses.add(new ClaimUse(resource, use.group(1))));
            for (String clause : text.split(";", -1)) {
                Rule rule = parse(resource, clause.strip());
                rules.add(rule);
                if (!rule.conditionClaim().isEmpty()) {
                    claimUses.add(new ClaimUse(resource, rule.conditionClaim()));
                }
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
        String pattern = grant.pattern().replace("\\", "");
        return pattern.startsWith(ReservedNames.PREFIX) || pattern.startsWith(JobStorageNames.TAGGED_PREFIX);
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

    /** Returns the claims that a rule names, and that have no value in this token. */
    public List<MissingClaim> missingClaims(JsonNode claims) {
        return claimUses.stream()
                .filter(use -> values(claims, use.claim()).isEmpty())
                .map(use -> new MissingClaim(use.resource(), use.claim(), whyMissing(claims, use.claim())))
                .toList();
    }

    private static String whyMissing(JsonNode claims, String name) {
        Matcher keys = KEYS.matcher(name);
        JsonNode claim = find(claims, keys.matches() ? keys.group(1) : name);
        if (claim.isMissingNode()) {
            // Microsoft Entra ID sends such a reference if a user has too many groups.
            return claims.path("_claim_names").has(name)
                    ? "the token only refers to this claim in _claim_names"
                    : "the token has no such claim";
        }
        if (keys.matches() != claim.isObject()) {
            return keys.matches()
                    ? "it is not an object"
                    : "it is an object; name a member, or write keys(" + name + ")";
        }
        return "it has no value";
    }

    /** Returns the claim with exactly this name, or else the nested one; a missing node if there is neither. */
    private static JsonNode find(JsonNode claims, String name) {
        return claims.has(name) ? claims.path(name) : findNested(claims, name);
    }

    /** Follows a path whose names can contain dots. At each level, the shortest name that leads to a claim wins. */
    private static JsonNode findNested(JsonNode parent, String path) {
        for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
            JsonNode child = parent.path(path.substring(0, dot));
            JsonNode claim = child.isObject() ? findNested(child, path.substring(dot + 1)) : MissingNode.getInstance();
            if (!claim.isMissingNode()) {
                return claim;
            }
        }
        return parent.path(path);
    }

    private static Stream<String> texts(JsonNode claims, String name) {
        JsonNode claim = find(claims, name);
        Matcher keys = KEYS.matcher(name);
        if (claim.isMissingNode() && keys.matches()) {
            return find(claims, keys.group(1))
                    .propertyStream()
                    .filter(member ->
                            !member.getValue().isNull() && !member.getValue().equals(BooleanNode.FALSE))
                    .map(Map.Entry::getKey);
        }
        return (claim.isArray() ? claim.valueStream() : Stream.of(claim))
                .filter(value -> value.isTextual() || value.isIntegralNumber() || value.isBoolean())
                .map(JsonNode::asText);
    }

    /**
     * Returns the non-empty strings, integers and booleans of a claim, which can be an array. Scopes are separated by
     * spaces (RFC 8693, section 4.2).
     *
     * @param name the name of a claim, or else a dotted path to a nested one. {@code keys(NAME)} stands for the names of
     *     an object's members, except those that are false or null
     */
    public static List<String> values(JsonNode claims, String name) {
        boolean isScope = name.equals("scope") || name.equals("scp");
        return texts(claims, name)
                .flatMap(text -> isScope ? Stream.of(text.split(" ", -1)) : Stream.of(text))
                .filter(text ->
                        !text.isEmpty() && StandardCharsets.UTF_8.newEncoder().canEncode(text))
                .toList();
    }
}
