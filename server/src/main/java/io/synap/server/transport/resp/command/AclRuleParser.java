package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.User;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.command.AclPermissions.KeyPattern;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses the rules of one ACL SETUSER and applies them to a user's current permissions. Call {@link #applyRule} for each
 * rule, then {@link #validateCombination} and {@link #applyTo}. A rule that this server cannot enforce exactly is refused, so that a
 * user never has other permissions than the rules state. Confined to one thread.
 */
final class AclRuleParser {
    private static final String SUPPORTED_RULES_MESSAGE =
            "supported are on, off, >password, <password, resetpass, ~pattern, %R~pattern, %W~pattern, allkeys,"
                    + " resetkeys, &pattern, allchannels, resetchannels, +@all, +@read, +@write, +@admin, each with - too,"
                    + " -@dangerous, allcommands, nocommands and reset";

    /** The result of the last on, off or reset rule; null to leave the user's state unchanged. */
    private @Nullable Boolean enabled;

    private @Nullable String password;
    private @Nullable String removedPassword;
    private boolean resetsPassword;
    private boolean changesPermissions;
    private boolean deniesDangerous;

    /** A category that was added after the last {@code -@dangerous}. In Redis it would allow some dangerous commands again. */
    private @Nullable String categoryAddedAfterDenyDangerous;

    /** Whether key or channel patterns were added. They have no effect without a command category. */
    private boolean addsPatterns;

    /** Whether a command category was added. It has no effect without key or channel patterns. */
    private boolean addsCategory;

    private final AclPermissions originalPermissions;

    /**
     * The user's existing key patterns whose original mode ({@code ~}, {@code %R~} or {@code %W~}) is unknown; see
     * {@link AclPermissions#patternsWithUnknownMode}. A pattern leaves this set when a rule repeats or resets it.
     */
    private final Set<String> ambiguousPatterns;

    /** Whether the rules or the stored permissions suggest that this user has {@code %R} or {@code %W} patterns. */
    private boolean mayUseKeyModes;

    /** The allowed command categories, as permissions. */
    private Set<Permission> allowedCategories = EnumSet.noneOf(Permission.class);
    /** The key rules by pattern. */
    private final Map<String, KeyPattern> keys = new LinkedHashMap<>();

    private final Set<String> channels = new LinkedHashSet<>();

    /** The user's native permission grants that no Redis rule can express. */
    private final List<PermissionGrant> otherGrants = new ArrayList<>();

    /** Starts from the user's current grants and {@link User#keyRules}. */
    AclRuleParser(List<PermissionGrant> grants, List<String> keyRules) {
        originalPermissions = AclPermissions.of(grants, keyRules);
        if (!originalPermissions.commands().isEmpty()) {
            allowedCategories = EnumSet.copyOf(originalPermissions.commands());
        }
        originalPermissions.keys().forEach(this::mergeKeyPattern);
        channels.addAll(originalPermissions.channels());
        otherGrants.addAll(originalPermissions.otherGrants());
        deniesDangerous = originalPermissions.deniesDangerous();
        ambiguousPatterns = new LinkedHashSet<>(originalPermissions.patternsWithUnknownMode(Set.copyOf(keyRules)));
        mayUseKeyModes = originalPermissions.mayHaveUsedKeyModes();
    }

    /**
     * Applies one rule.
     *
     * @throws SynapException INVALID_ARGUMENT if the rule is not supported
     */
    void applyRule(String rule) {
        String word = rule.toLowerCase(Locale.ROOT);
        switch (word) {
            case "on" -> enabled = true;
            case "off" -> enabled = false;
            case "resetpass" -> {
                password = null;
                resetsPassword = true;
            }
            case "allkeys" -> addKeyRule("~*");
            case "allchannels" -> addChannel(AclPermissions.WILDCARD);
            case "resetkeys" -> {
                removeOtherGrants(AclPermissions.KEY_DOMAINS);
                keys.clear();
                ambiguousPatterns.clear();
            }
            case "resetchannels" -> {
                removeOtherGrants(List.of(PermissionDomain.PUBSUB));
                channels.clear();
            }
            case "allcommands" -> applyCategoryRule("+@all");
            case "nocommands" -> applyCategoryRule("-@all");
            case PermissionGrant.DENY_DANGEROUS -> {
                changesPermissions = true;
                deniesDangerous = true;
                categoryAddedAfterDenyDangerous = null;
                allowedCategories.remove(Permission.ADMIN);
            }
            case "reset" -> reset();
            default -> applyPrefixedRule(rule);
        }
    }

    private void reset() {
        enabled = false;
        password = null;
        resetsPassword = true;
        changesPermissions = true;
        deniesDangerous = false;
        allowedCategories.clear();
        keys.clear();
        ambiguousPatterns.clear();
        channels.clear();
        otherGrants.clear();
    }

    private void removeOtherGrants(List<PermissionDomain> domains) {
        changesPermissions = true;
        List<PermissionGrant> remaining = otherGrants.stream()
                .flatMap(grant -> grant.without(domains).stream())
                .toList();
        otherGrants.clear();
        otherGrants.addAll(remaining);
    }

    /**
     * Revokes a category from the grants that have no Redis rule. The admin action implies all others, and read implies
     * inspect and watch.
     */
    private void revokeFromOtherGrants(Set<Permission> category) {
        otherGrants.replaceAll(grant -> {
            Set<Permission> remaining = new HashSet<>(
                    grant.permissions().contains(Permission.ADMIN) ? AclPermissions.READ_WRITE : grant.permissions());
            remaining.removeIf(
                    permission -> category.contains(permission.isPartOfRead() ? Permission.READ : permission));
            return new PermissionGrant(grant.resource(), remaining);
        });
        otherGrants.removeIf(grant -> grant.permissions().isEmpty());
    }

    private void applyPrefixedRule(String rule) {
        if (!rule.startsWith(">") && !rule.startsWith("<") && rule.chars().anyMatch(Character::isWhitespace)) {
            // ACL LIST separates rules by spaces.
            throw invalidRule(rule, "a pattern with spaces needs a grant; set it with user.change");
        }
        switch (rule.isEmpty() ? ' ' : rule.charAt(0)) {
            case '>' -> {
                if (password != null) {
                    throw invalidRule(rule, "a user has one password");
                }
                if (rule.length() == 1) {
                    throw invalidRule(rule, "the password is empty");
                }
                password = rule.substring(1);
            }
            case '<' -> {
                if (rule.substring(1).equals(password)) {
                    password = null;
                    resetsPassword = true;
                } else {
                    removedPassword = rule.substring(1);
                }
            }
            case '~', '%' -> addKeyRule(rule);
            case '&' -> addChannel(rule.substring(1));
            case '+', '-' -> applyCategoryRule(rule);
            default -> throw invalidRule(rule, SUPPORTED_RULES_MESSAGE);
        }
    }

    private void addKeyRule(String rule) {
        int tilde = rule.indexOf('~');
        Set<Permission> modes = EnumSet.noneOf(Permission.class);
        for (char mode :
                rule.substring(0, Math.max(0, tilde)).toUpperCase(Locale.ROOT).toCharArray()) {
            switch (mode) {
                case 'R' -> modes.add(Permission.READ);
                case 'W' -> modes.addAll(AclPermissions.WRITE_CATEGORY);
                case '%' -> {}
                default -> throw invalidRule(rule, SUPPORTED_RULES_MESSAGE);
            }
        }
        if (tilde < 0 || (tilde > 0 && modes.isEmpty())) {
            throw invalidRule(rule, SUPPORTED_RULES_MESSAGE);
        }
        if (tilde == 0) {
            modes.add(Permission.READ);
            modes.addAll(AclPermissions.WRITE_CATEGORY);
        }
        changesPermissions = true;
        addsPatterns = true;
        mayUseKeyModes |= !modes.equals(AclPermissions.READ_WRITE);
        String pattern = rule.substring(tilde + 1);
        // The pattern's earlier mode is unknown, so only the access that it effectively had is carried over.
        if (ambiguousPatterns.remove(pattern)) {
            keys.remove(pattern);
            modes.addAll(originalPermissions.restrictToCategories(AclPermissions.READ_WRITE));
        }
        mergeKeyPattern(new KeyPattern(pattern, modes));
    }

    /** As in Redis, the modes of a repeated pattern add up. */
    private void mergeKeyPattern(KeyPattern added) {
        KeyPattern earlier = keys.remove(added.pattern());
        boolean widens = earlier != null && !earlier.equals(added);
        keys.put(added.pattern(), widens ? new KeyPattern(added.pattern(), AclPermissions.READ_WRITE) : added);
    }

    private void addChannel(String pattern) {
        changesPermissions = true;
        addsPatterns = true;
        channels.remove(pattern);
        channels.add(pattern);
    }

    private void applyCategoryRule(String rule) {
        Set<Permission> category = switch (rule.substring(1).toLowerCase(Locale.ROOT)) {
            case "@all" -> AclPermissions.ALL_CATEGORY;
            case "@read" -> EnumSet.of(Permission.READ);
            case "@write" -> AclPermissions.WRITE_CATEGORY;
            case "@admin" -> EnumSet.of(Permission.ADMIN);
            default ->
                throw invalidRule(
                        rule,
                        "permissions are for categories: @all, @read, @write, @admin and -@dangerous, not for"
                                + " commands");
        };
        changesPermissions = true;
        // Both +@all and -@all override an earlier -@dangerous.
        deniesDangerous &= !category.equals(AclPermissions.ALL_CATEGORY);
        if (rule.charAt(0) == '+') {
            categoryAddedAfterDenyDangerous = rule;
            addsCategory = true;
            allowedCategories.addAll(category);
        } else {
            allowedCategories.removeAll(category);
            if (allowedCategories.isEmpty()) {
                // Keys and channels of a user without commands need not be stored.
                addsPatterns = false;
                otherGrants.clear();
            } else {
                revokeFromOtherGrants(category);
            }
        }
    }

    private static SynapException invalidRule(String rule, String reason) {
        String shown = rule.startsWith(">") || rule.startsWith("<") ? rule.substring(0, 1) + "…" : rule;
        return RespCommandContext.error("Error in ACL SETUSER modifier '" + shown + "': " + reason);
    }

    /** Returns the password that the rules set, if any. */
    Optional<String> password() {
        return Optional.ofNullable(password);
    }

    /** Returns the password that the rules remove, if any. It must match the user's current password. */
    Optional<String> removedPassword() {
        return password == null ? Optional.ofNullable(removedPassword) : Optional.empty();
    }

    /**
     * Validates the combination of all rules.
     *
     * @throws SynapException INVALID_ARGUMENT if the permissions cannot be stored, or are ambiguous
     */
    void validateCombination() {
        if (deniesDangerous && categoryAddedAfterDenyDangerous != null) {
            throw invalidRule(
                    categoryAddedAfterDenyDangerous,
                    "it has dangerous commands; put -@dangerous after it, or begin with +@all or -@all");
        }
        AclPermissions permissions = permissions();
        // Permissions are stored as pairs of a pattern and its actions, so a pattern without read or write access would
        // be lost.
        if (addsPatterns
                && permissions.restrictToCategories(EnumSet.allOf(Permission.class)).stream()
                        .allMatch(Permission.ADMIN::equals)) {
            throw RespCommandContext.error(
                    "keys and channels need commands in the same ACL SETUSER: +@read, +@write or +@all");
        }
        // Adding a category could silently widen a pattern that was meant to be read-only or write-only.
        if (mayUseKeyModes
                && !ambiguousPatterns.isEmpty()
                && !originalPermissions
                        .commands()
                        .containsAll(permissions.restrictToCategories(AclPermissions.READ_WRITE))) {
            throw RespCommandContext.error("the added category would apply to ~"
                    + ambiguousPatterns.iterator().next()
                    + ", which may have been given with %R or %W; repeat its rule, or begin with resetkeys");
        }
        boolean needsPatterns =
                addsCategory && !allowedCategories.isEmpty() && !allowedCategories.contains(Permission.ADMIN);
        if (needsPatterns
                && keys.isEmpty()
                && channels.isEmpty()
                && originalPermissions.otherGrants().isEmpty()) {
            throw RespCommandContext.error(
                    "+@read and +@write need keys or channels in the same ACL SETUSER: ~pattern or &pattern");
        }
    }

    private AclPermissions permissions() {
        return new AclPermissions(
                allowedCategories, List.copyOf(keys.values()), List.copyOf(channels), otherGrants, deniesDangerous);
    }

    /** Returns the key rules to store. Patterns whose mode is still unknown are omitted. */
    private List<String> keyRules() {
        return keys.values().stream()
                .filter(keyPattern -> !ambiguousPatterns.contains(keyPattern.pattern()))
                .map(KeyPattern::toString)
                .toList();
    }

    /**
     * Returns the user with these rules applied. If the rules change permissions, the user's roles are replaced by
     * their grants.
     */
    User applyTo(User user) {
        User changed = changesPermissions
                ? user.withPermissions(List.of(), permissions().toGrants()).withKeyRules(keyRules())
                : user;
        Boolean newEnabled = enabled;
        changed = newEnabled == null ? changed : changed.withEnabled(newEnabled);
        boolean removesPassword = resetsPassword || removedPassword().isPresent();
        return removesPassword && password == null ? changed.withPassword("") : changed;
    }
}
