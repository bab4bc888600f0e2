package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.User;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.command.AclPermissions.Keys;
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
 * The rules of one ACL SETUSER. Confined to one thread. Rules that this server cannot follow exactly are refused, so that no
 * user has other rights than the rules say.
 */
final class AclRuleParser {
    private static final String SUPPORTED =
            "supported are on, off, >password, <password, resetpass, ~pattern, %R~pattern, %W~pattern, allkeys,"
                + " resetkeys, &pattern, allchannels, resetchannels, +@all, +@read, +@write, +@admin, each with - too,"
                + " -@dangerous, allcommands, nocommands and reset";

    private @Nullable Boolean enabled;
    private @Nullable String password;
    private @Nullable String removedPassword;
    private boolean withoutPassword;
    private boolean changesRights;
    private boolean deniesDangerous;

    /** A category that was added after the last {@code -@dangerous}. In Redis it would allow some dangerous commands again. */
    private @Nullable String addedCategory;

    /** Whether keys or channels were added, which are worth nothing without commands. */
    private boolean adds;

    /** Whether a category was added, which is worth nothing without keys or channels. */
    private boolean addsCategory;

    private final AclPermissions present;

    /** The stored patterns that {@link AclPermissions#ambiguousKeys} lists, until a rule names or resets them. */
    private final Set<String> ambiguous;

    /** Whether the rules or the stored rights show that patterns of this user can have a mode. */
    private boolean usesModes;

    private Set<Permission> commands = EnumSet.noneOf(Permission.class);
    /** By their patterns. */
    private final Map<String, Keys> keys = new LinkedHashMap<>();

    private final Set<String> channels = new LinkedHashSet<>();
    private final List<PermissionGrant> others = new ArrayList<>();

    /** Takes the grants and the {@link User#keyRules} before the change. */
    AclRuleParser(List<PermissionGrant> grants, List<String> keyRules) {
        present = AclPermissions.of(grants, keyRules);
        if (!present.commands().isEmpty()) {
            commands = EnumSet.copyOf(present.commands());
        }
        present.keys().forEach(this::merge);
        channels.addAll(present.channels());
        others.addAll(present.others());
        deniesDangerous = present.deniesDangerous();
        ambiguous = new LinkedHashSet<>(present.ambiguousKeys(Set.copyOf(keyRules)));
        usesModes = present.mayHaveHadMoreCommands();
    }

    /** @throws SynapException INVALID_ARGUMENT if the rule is not supported */
    void add(String rule) {
        String word = rule.toLowerCase(Locale.ROOT);
        switch (word) {
            case "on" -> enabled = true;
            case "off" -> enabled = false;
            case "resetpass" -> {
                password = null;
                withoutPassword = true;
            }
            case "allkeys" -> addKeys("~*");
            case "allchannels" -> addChannel(AclPermissions.ALL);
            case "resetkeys" -> {
                resetOthers(AclPermissions.WITH_KEYS);
                keys.clear();
                ambiguous.clear();
            }
            case "resetchannels" -> {
                resetOthers(List.of(PermissionDomain.PUBSUB));
                channels.clear();
            }
            case "allcommands" -> addCommands("+@all");
            case "nocommands" -> addCommands("-@all");
            case PermissionGrant.DENY_DANGEROUS -> {
                changesRights = true;
                deniesDangerous = true;
                addedCategory = null;
                commands.remove(Permission.ADMIN);
            }
            case "reset" -> reset();
            default -> addWithSign(rule);
        }
    }

    private void reset() {
        enabled = false;
        password = null;
        withoutPassword = true;
        changesRights = true;
        deniesDangerous = false;
        commands.clear();
        keys.clear();
        ambiguous.clear();
        channels.clear();
        others.clear();
    }

    private void resetOthers(List<PermissionDomain> domains) {
        changesRights = true;
        List<PermissionGrant> left = others.stream()
                .flatMap(grant -> grant.without(domains).stream())
                .toList();
        others.clear();
        others.addAll(left);
    }

    /** The action admin includes all others, and read includes inspect. */
    private void withdrawFromOthers(Set<Permission> category) {
        others.replaceAll(grant -> {
            Set<Permission> left = new HashSet<>(
                    grant.permissions().contains(Permission.ADMIN) ? AclPermissions.DATA : grant.permissions());
            left.removeIf(each -> category.contains(each == Permission.INSPECT ? Permission.READ : each));
            return new PermissionGrant(grant.resource(), left);
        });
        others.removeIf(grant -> grant.permissions().isEmpty());
    }

    private void addWithSign(String rule) {
        if (!rule.startsWith(">") && !rule.startsWith("<") && rule.chars().anyMatch(Character::isWhitespace)) {
            // ACL LIST separates rules by spaces.
            throw refused(rule, "a pattern with spaces needs a grant, as user.change takes it");
        }
        switch (rule.isEmpty() ? ' ' : rule.charAt(0)) {
            case '>' -> {
                if (password != null) {
                    throw refused(rule, "a user has one password");
                }
                if (rule.length() == 1) {
                    throw refused(rule, "the password is empty");
                }
                password = rule.substring(1);
            }
            case '<' -> {
                if (rule.substring(1).equals(password)) {
                    password = null;
                    withoutPassword = true;
                } else {
                    removedPassword = rule.substring(1);
                }
            }
            case '~', '%' -> addKeys(rule);
            case '&' -> addChannel(rule.substring(1));
            case '+', '-' -> addCommands(rule);
            default -> throw refused(rule, SUPPORTED);
        }
    }

    private void addKeys(String rule) {
        int tilde = rule.indexOf('~');
        Set<Permission> modes = EnumSet.noneOf(Permission.class);
        for (char mode :
                rule.substring(0, Math.max(0, tilde)).toUpperCase(Locale.ROOT).toCharArray()) {
            switch (mode) {
                case 'R' -> modes.add(Permission.READ);
                case 'W' -> modes.addAll(AclPermissions.WRITE);
                case '%' -> {}
                default -> throw refused(rule, SUPPORTED);
            }
        }
        if (tilde < 0 || (tilde > 0 && modes.isEmpty())) {
            throw refused(rule, SUPPORTED);
        }
        if (tilde == 0) {
            modes.add(Permission.READ);
            modes.addAll(AclPermissions.WRITE);
        }
        changesRights = true;
        adds = true;
        usesModes |= !modes.equals(AclPermissions.DATA);
        String pattern = rule.substring(tilde + 1);
        if (ambiguous.remove(pattern)) {
            keys.remove(pattern);
            modes.addAll(present.allowed(AclPermissions.DATA));
        }
        merge(new Keys(pattern, modes));
    }

    /** As in Redis, the modes of a repeated pattern add up. */
    private void merge(Keys added) {
        Keys earlier = keys.remove(added.pattern());
        boolean widens = earlier != null && !earlier.equals(added);
        keys.put(added.pattern(), widens ? new Keys(added.pattern(), AclPermissions.DATA) : added);
    }

    private void addChannel(String pattern) {
        changesRights = true;
        adds = true;
        channels.remove(pattern);
        channels.add(pattern);
    }

    private void addCommands(String rule) {
        Set<Permission> category = switch (rule.substring(1).toLowerCase(Locale.ROOT)) {
            case "@all" -> AclPermissions.EVERYTHING;
            case "@read" -> EnumSet.of(Permission.READ);
            case "@write" -> AclPermissions.WRITE;
            case "@admin" -> EnumSet.of(Permission.ADMIN);
            default ->
                throw refused(
                        rule,
                        "permissions are for categories: @all, @read, @write, @admin and -@dangerous, not for"
                                + " commands");
        };
        changesRights = true;
        deniesDangerous &= !category.equals(AclPermissions.EVERYTHING);
        if (rule.charAt(0) == '+') {
            addedCategory = rule;
            addsCategory = true;
            commands.addAll(category);
        } else {
            commands.removeAll(category);
            if (commands.isEmpty()) {
                // Keys and channels of a user without commands need not be stored.
                adds = false;
                others.clear();
            } else {
                withdrawFromOthers(category);
            }
        }
    }

    private static SynapException refused(String rule, String reason) {
        String shown = rule.startsWith(">") || rule.startsWith("<") ? rule.substring(0, 1) + "…" : rule;
        return RespCommandContext.error("Error in ACL SETUSER modifier '" + shown + "': " + reason);
    }

    /** The password that the user gets, if it gets one. */
    Optional<String> password() {
        return Optional.ofNullable(password);
    }

    /** The password that must be the present one, because it is to be removed. */
    Optional<String> removedPassword() {
        return password == null ? Optional.ofNullable(removedPassword) : Optional.empty();
    }

    /** @throws SynapException INVALID_ARGUMENT if the rights could not be stored, or are ambiguous */
    void check() {
        if (deniesDangerous && addedCategory != null) {
            throw refused(
                    addedCategory, "it has dangerous commands; put -@dangerous after it, or begin with +@all or -@all");
        }
        AclPermissions rights = rights();
        if (adds && rights.allowed(EnumSet.allOf(Permission.class)).stream().allMatch(Permission.ADMIN::equals)) {
            throw RespCommandContext.error(
                    "keys and channels need commands in the same ACL SETUSER: +@read, +@write or +@all");
        }
        if (usesModes && !ambiguous.isEmpty() && !present.commands().containsAll(rights.allowed(AclPermissions.DATA))) {
            throw RespCommandContext.error(
                    "the added category would apply to ~" + ambiguous.iterator().next()
                            + ", which may have been given with %R or %W; repeat its rule, or begin with resetkeys");
        }
        boolean needsNames = addsCategory && !commands.isEmpty() && !commands.contains(Permission.ADMIN);
        if (needsNames
                && keys.isEmpty()
                && channels.isEmpty()
                && present.others().isEmpty()) {
            throw RespCommandContext.error(
                    "+@read and +@write need keys or channels in the same ACL SETUSER: ~pattern or &pattern");
        }
    }

    private AclPermissions rights() {
        return new AclPermissions(commands, List.copyOf(keys.values()), List.copyOf(channels), others, deniesDangerous);
    }

    private List<String> keyRules() {
        return keys.values().stream()
                .filter(each -> !ambiguous.contains(each.pattern()))
                .map(Keys::toString)
                .toList();
    }

    /** The user after these rules. Rules on rights replace roles by what they grant. */
    User applyTo(User user) {
        User changed =
                changesRights ? user.withRights(List.of(), rights().grants()).withKeyRules(keyRules()) : user;
        Boolean now = enabled;
        changed = now == null ? changed : changed.withEnabled(now);
        boolean removes = withoutPassword || removedPassword().isPresent();
        return removes && password == null ? changed.withPassword("") : changed;
    }
}
