package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Translates a propagated command into commands that have the same effect in Synap. A primary rewrites many commands
 * itself, such as INCREX as SET. This class handles what remains: commands and options that Synap lacks, and forms that
 * only a replica accepts. The primary has validated each command. Confined to one thread.
 */
final class CommandTranslator {

    /** The default deletion policy of streams, and the only one of XDEL: pending entries stay. */
    private static final String KEEPREF = "KEEPREF";

    private static final Set<String> POLICIES = Set.of(KEEPREF, "DELREF", "ACKED");
    private static final Set<String> COMPARISONS = Set.of("IFEQ", "IFNE", "IFDEQ", "IFDNE");

    private final CliOutput output;
    private final Set<String> warnings = new HashSet<>();

    CommandTranslator(CliOutput output) {
        this.output = output;
    }

    /** Returns the commands to execute in order, possibly none. It may change the argument. */
    List<PropagatedCommand> translate(PropagatedCommand command) {
        return switch (command.name()) {
            case "SET" -> List.of(removeComparison(command));
            case "HSETEX" -> List.of(moveFieldsToEnd(command, /* wordsPerField= */ 2));
            case "HPEXPIREAT" -> List.of(moveFieldsToEnd(command, /* wordsPerField= */ 1));
            case "XADD", "XTRIM" -> translateAddOrTrim(command);
            case "XDELEX", "XACKDEL", "XNACK" -> {
                warnOnce(command.name());
                yield List.of(translateIdCommand(command));
            }
            case "DELEX" -> {
                warnOnce(command.name());
                yield List.of(PropagatedCommand.of("DEL", command.key()));
            }
            // These change only the state of idempotent producers, which is not copied.
            case "XCFGSET", "XIDMPRECORD" -> {
                warnOnce(command.name());
                yield List.of();
            }
            default -> List.of(command);
        };
    }

    private void warnOnce(String feature) {
        if (warnings.add(feature)) {
            output.note("a client uses " + feature + ", which Synap lacks; change that client before you switch");
        }
    }

    /** A primary propagates a conditional SET only if its condition held. */
    private PropagatedCommand removeComparison(PropagatedCommand set) {
        int at = 3;
        while (at < set.words().size()) {
            if (!COMPARISONS.contains(set.word(at))) {
                at++;
                continue;
            }
            if (!set.word(at).equals("IFEQ")) {
                warnOnce("SET " + set.word(at));
            }
            // The value is missing if it was "GET", because the primary removes it together with that option.
            set.words().subList(at, Math.min(at + 2, set.words().size())).clear();
        }
        return set;
    }

    /** Redis 8 also accepts options after {@code FIELDS count field...}. */
    private PropagatedCommand moveFieldsToEnd(PropagatedCommand command, int wordsPerField) {
        int size = command.words().size();
        int at = 2;
        while (at < size && !command.word(at).equals("FIELDS")) {
            at++;
        }
        int trailing = size - (at + 2 + wordsPerField * (int) command.number(at + 1));
        if (trailing > 0) {
            warnOnce("options after FIELDS");
            Collections.rotate(command.words().subList(at, size), trailing);
        }
        return command;
    }

    private List<PropagatedCommand> translateAddOrTrim(PropagatedCommand command) {
        String policy = KEEPREF;
        List<String> trim = List.of();
        int at = 2;
        // The options end at the id of XADD, which starts with a digit or is "*".
        while (!command.word(at).isEmpty()
                && Character.isLetter(command.word(at).charAt(0))) {
            String option = command.word(at++);
            switch (option) {
                case "MAXLEN", "MINID" -> {
                    // Only a duplicate, which is dropped below, still has "~".
                    at += command.word(at).equals("=") || command.word(at).equals("~") ? 1 : 0;
                    trim = List.of(option, command.word(at++));
                }
                // A primary rewrites approximate trimming as exact trimming, whose threshold reflects the limit.
                case "LIMIT" -> at++;
                case "NOMKSTREAM" -> {
                    // The stream exists, because the command was propagated.
                }
                case "IDMP", "IDMPAUTO" -> {
                    warnOnce("XADD " + option);
                    at += option.equals("IDMP") ? 2 : 1;
                }
                default -> {
                    policy = checkedPolicy(command, option);
                    warnOnce(command.name() + " " + option);
                }
            }
        }
        // Redis 8.8 also propagates a duplicate of an idempotent producer, which has added and trimmed nothing.
        if (command.word(at).equals("*")) {
            return List.of();
        }
        List<byte[]> event = command.words().subList(at, command.words().size());
        if (trim.isEmpty() || policy.equals(KEEPREF)) {
            return List.of(PropagatedCommand.of(command.name(), command.key(), trim, event));
        }
        PropagatedCommand script = command.asScript(StreamScripts.TRIM, policy, trim);
        return event.isEmpty() ? List.of(script) : List.of(PropagatedCommand.of("XADD", command.key(), event), script);
    }

    /** Translates {@code XDELEX key}, {@code XACKDEL key group} or {@code XNACK key group}, with options in any order. */
    private static PropagatedCommand translateIdCommand(PropagatedCommand command) {
        boolean hasGroup = !command.name().equals("XDELEX");
        byte[] group = hasGroup ? command.words().get(2) : new byte[0];
        List<String> ids = List.of();
        String mode = KEEPREF;
        String deliveries = "";
        boolean isForced = false;
        int at = hasGroup ? 3 : 2;
        while (at < command.words().size()) {
            String option = command.word(at++);
            switch (option) {
                case "IDS" -> {
                    int count = (int) command.number(at++);
                    // As the end of a range, an id without a sequence number would cover its whole millisecond.
                    ids = IntStream.range(at, at + count)
                            .mapToObj(command::word)
                            .map(id -> id.contains("-") ? id : id + "-0")
                            .toList();
                    at += count;
                }
                case "RETRYCOUNT" -> deliveries = command.word(at++);
                case "FORCE" -> isForced = true;
                case "SILENT", "FAIL", "FATAL" -> mode = option;
                default -> mode = checkedPolicy(command, option);
            }
        }
        if (command.name().equals("XNACK")) {
            return command.asScript(StreamScripts.RELEASE, mode, group, deliveries, isForced, ids);
        }
        return !hasGroup && mode.equals(KEEPREF)
                ? PropagatedCommand.of("XDEL", command.key(), ids)
                : command.asScript(StreamScripts.DELETE, mode, group, ids);
    }

    private static String checkedPolicy(PropagatedCommand command, String option) {
        if (!POLICIES.contains(option)) {
            throw new ImportAbortedException("Synap does not know the option " + option + " of " + command.describe());
        }
        return option;
    }

    /** Returns one command for each key if the keys are written independently, and otherwise the command itself. */
    static List<PropagatedCommand> splitByKey(PropagatedCommand command) {
        List<byte[]> words = command.words();
        return switch (command.name()) {
            case "DEL", "UNLINK" ->
                words.stream()
                        .skip(1)
                        .map(key -> PropagatedCommand.of(command.name(), key))
                        .toList();
            case "MSET", "MSETNX" -> splitPairs(command, 1, words.size());
            case "MSETEX" -> splitPairs(command, 2, 2 + 2 * (int) command.number(1));
            default -> List.of(command);
        };
    }

    private static List<PropagatedCommand> splitPairs(PropagatedCommand command, int from, int to) {
        // NX has held for all keys, but would fail for the second pair of a repeated key.
        List<String> options = IntStream.range(to, command.words().size())
                .mapToObj(command::word)
                .filter(option -> !option.equals("NX"))
                .toList();
        List<PropagatedCommand> parts = new ArrayList<>();
        for (int at = from; at < to; at += 2) {
            parts.add(PropagatedCommand.of("SET", command.words().subList(at, at + 2), options));
        }
        return parts;
    }
}
