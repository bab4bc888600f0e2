package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.ServiceSignals.Service;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which service a failed call went to. A service that is down logs nothing, so its callers have the only
 * evidence. Each known service gets points for how the message refers to it and for its state during the failures. A tie
 * gives no peer. Confined to one thread.
 */
final class PeerResolver {
    private static final double NAME_POINTS = 4;
    private static final double PORT_POINTS = 3;
    private static final double STEM_POINTS = 2;
    private static final double DOWN_POINTS = 2;
    private static final double QUIET_POINTS = 0.5;
    private static final double POINTS_MIN = 2;

    /** A wrapped error names the innermost call last, so a later mention gets up to this many points more. */
    private static final double POSITION_POINTS_MAX = 0.4;

    private static final int ACTIVE_RECORDS_MIN = 10;
    private static final int STEM_CHARS_MIN = 2;
    private static final double QUIET_SHARE_MAX = 0.1;

    private static final Pattern TIMEOUT = Pattern.compile("(?i)time(?:d ?)?out|aborterror|deadline ?exceeded");
    private static final Pattern DATA_STORE = Pattern.compile("(?i)sql|query|database|jdbc|psycopg|redis|mongo");
    private static final Pattern REMOTE_CALL = Pattern.compile("(?i)rpc\\b|\\bhttp\\b|upstream");
    private static final Pattern LOOKUP_FAILURE =
            Pattern.compile("(?i)no such host|unknown ?host|ENOTFOUND|\\bno (?:servers|instances)");
    private static final Pattern ANSWERED = Pattern.compile("(?i)internal ?server ?error");
    private static final Pattern PORT = Pattern.compile("(?i)(?:port(?:\\(s\\))?\\W{1,3}|[\\w\\] \"]:)(\\d{4,5})\\b");
    private static final Pattern GENERIC_SUFFIX = Pattern.compile("(?i)[-_.]?(?:service|svc|server|api)$");

    /** @param isDown whether the service has no log, is silent, or ends with a failure */
    record Peer(String name, boolean isDown) {}

    /** The ways in which a message can refer to a service. The stem is its name without a generic suffix. */
    private record Address(String service, Pattern name, Pattern stem, List<String> ports) {}

    private record Candidate(Peer peer, double points) {}

    /** What the text of a failed call says, whichever service is assessed. */
    private static final class CallText {
        final String message;
        final String record;
        final List<String> ports;
        final boolean namesDataStore;
        final boolean isRemoteCall;
        final boolean isTimeout;
        final boolean isAnswered;

        CallText(SignalChange call) {
            message = call.series.text();
            record = call.evidence() + "\n" + message;
            ports = portsIn(record).toList();
            namesDataStore = DATA_STORE.matcher(message).find();
            isRemoteCall = REMOTE_CALL.matcher(message).find();
            isTimeout = TIMEOUT.matcher(message).find();
            isAnswered = ANSWERED.matcher(message).find();
        }
    }

    private final ChangeBaseline baseline;
    private final Map<String, Service> examined = new TreeMap<>();
    private final List<Address> addresses = new ArrayList<>();

    PeerResolver(ChangeBaseline baseline) {
        this.baseline = baseline;
        baseline.services.forEach(service -> examined.put(service.name, service));
        // If the runs share no name, the healthy files are the same services under other names.
        boolean sharesNames =
                baseline.healthyRun.services().stream().anyMatch(service -> examined.containsKey(service.name));
        Stream.concat(
                        baseline.services.stream(),
                        sharesNames ? baseline.healthyRun.services().stream() : Stream.empty())
                .collect(Collectors.groupingBy(service -> service.name))
                .forEach((name, runs) -> addresses.add(addressOf(name, runs)));
    }

    private Address addressOf(String name, List<Service> runs) {
        String stem = GENERIC_SUFFIX.matcher(name).replaceFirst("");
        return new Address(
                name,
                // A segment of a URL path or a part of a longer name is not the service.
                Pattern.compile("(?i)(?<![^/]/)(?<![\\w-])" + Pattern.quote(name) + "(?!\\w|-\\p{L}+\\b)"),
                Pattern.compile(
                        "(?i)(?<![\\w/-])" + Pattern.quote(stem.length() < STEM_CHARS_MIN ? name : stem) + "s?\\b"),
                runs.stream()
                        .flatMap(service -> service.seriesOf(Signal.MESSAGE).stream())
                        .filter(series -> baseline.role(series) == CausalRole.START)
                        .flatMap(series -> portsIn(series.message + " " + series.total.text))
                        .toList());
    }

    private static Stream<String> portsIn(String text) {
        return PORT.matcher(text).results().map(port -> port.group(1));
    }

    /** Whether the call went to a service that logs only in the healthy run. */
    boolean callsMissingService(SignalChange call) {
        return addresses.size() > examined.size()
                && resolve(call, List.of()).filter(Peer::isDown).isPresent();
    }

    /** @param changes all changes of the call's incident */
    Optional<Peer> resolve(SignalChange call, List<SignalChange> changes) {
        boolean isLookupFailure = call.isFailureMessage()
                && LOOKUP_FAILURE.matcher(call.series.text()).find();
        if (call.role != CausalRole.FAILED_CALL && call.role != CausalRole.RELAYED_FAILURE && !isLookupFailure) {
            return Optional.empty();
        }
        CallText text = new CallText(call);
        List<Candidate> candidates = addresses.stream()
                .filter(address -> !address.service.equals(call.service.name))
                .map(address -> assess(address, call, text, changes))
                .filter(candidate -> candidate.points >= POINTS_MIN)
                .sorted(Comparator.comparingDouble(candidate -> -candidate.points))
                .toList();
        if (candidates.isEmpty()
                || (candidates.size() > 1 && candidates.get(1).points == candidates.getFirst().points)) {
            return Optional.empty();
        }
        // A caller that cannot find a service which serves others has the fault itself.
        return Optional.of(candidates.getFirst().peer)
                .filter(peer -> peer.isDown
                        || !isLookupFailure
                        || routineRecordsDuring(peer.name, call) < ACTIVE_RECORDS_MIN
                        || changes.stream()
                                .anyMatch(other -> other.startsIncident && other.service.name.equals(peer.name)));
    }

    private Candidate assess(Address address, SignalChange call, CallText text, List<SignalChange> changes) {
        List<String> ports = text.ports;
        boolean hasPort = ports.stream().anyMatch(address.ports::contains);
        boolean canBeMeant = call.role == CausalRole.FAILED_CALL
                && !text.namesDataStore
                && (hasPort || ports.isEmpty() || address.ports.isEmpty());
        double points = (hasPort ? PORT_POINTS : 0)
                + Math.max(
                        mentionPoints(address.name, text.record, NAME_POINTS),
                        canBeMeant && text.isRemoteCall ? mentionPoints(address.stem, text.message, STEM_POINTS) : 0);
        List<SignalChange> own = changes.stream()
                .filter(other -> other.service.name.equals(address.service))
                .toList();
        boolean isGone = !examined.containsKey(address.service) || own.stream().anyMatch(SignalChange::endsLog);
        boolean isSilent =
                own.stream().anyMatch(other -> other.role == CausalRole.SILENT_SERVICE && other.overlaps(call));
        // An idle service is silent too. Without a mention, only a server's silence before a timeout counts.
        boolean hangs = ports.isEmpty()
                && text.isTimeout
                && own.stream()
                        .anyMatch(other ->
                                other.isSilentServer() && other.fromMillis <= call.fromMillis && other.overlaps(call));
        if (points > 0 ? isGone || isSilent : canBeMeant && (isGone || hangs) && !text.isAnswered) {
            // A service that is down beats one whose stem merely occurs in the message.
            points += DOWN_POINTS + QUIET_POINTS;
        } else if (points > 0 && isQuiet(address.service)) {
            points += QUIET_POINTS;
        }
        return new Candidate(new Peer(address.service, isGone || isSilent), points);
    }

    private static double mentionPoints(Pattern mention, String text, double points) {
        return mention.matcher(text)
                .results()
                .mapToDouble(match -> points + POSITION_POINTS_MAX * match.end() / text.length())
                .max()
                .orElse(0);
    }

    private double routineRecordsDuring(String name, SignalChange call) {
        Service service = examined.get(name);
        return service == null ? 0 : service.timeline(Signal.ROUTINE, "").countBetween(call.fromMillis, call.toMillis);
    }

    /** Whether the service has a far smaller share of the routine records than in the healthy run. */
    private boolean isQuiet(String name) {
        HealthyRun healthyRun = baseline.healthyRun;
        Service service = examined.get(name);
        return (service == null ? 0 : Service.count(List.of(service), Signal.ROUTINE))
                        * Service.count(healthyRun.services(), Signal.ROUTINE)
                < QUIET_SHARE_MAX
                        * Service.count(healthyRun.counterparts(name), Signal.ROUTINE)
                        * (double) baseline.routineRecords.count();
    }
}
