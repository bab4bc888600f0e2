package io.synap.bench.row;

import io.synap.bench.report.Better;
import io.synap.bench.report.Figure;
import io.synap.bench.report.Series;
import io.synap.bench.report.Target;
import io.synap.bench.server.RedisSource;
import io.synap.bench.server.ServerSource;
import io.synap.bench.server.SynapSource;
import io.synap.bench.system.MeasurementException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the samples of a row's metrics for each server, round by round. Confined to the measuring thread. */
final class Samples {
    private final Map<String, Map<String, List<Double>>> byContestant = new LinkedHashMap<>();

    void add(String contestant, String id, double value) {
        byContestant
                .computeIfAbsent(contestant, _ -> new HashMap<>())
                .computeIfAbsent(id, _ -> new ArrayList<>())
                .add(value);
    }

    /** A metric compared with Redis and checked by the regression guard. */
    Figure figure(String id, String title, String unit, Better better) {
        return new Figure(
                id, title, unit, better, Targets.of(id), true, ours(id), "Redis", series(RedisSource.NAME, id));
    }

    /** A metric compared with Redis that varies too much for the guard. */
    Figure unguarded(String id, String title, String unit, Better better) {
        return new Figure(
                id, title, unit, better, Targets.of(id), false, ours(id), "Redis", series(RedisSource.NAME, id));
    }

    /**
     * Repeats each metric that is compared with Redis for the other servers that have samples of it. Their ids contain
     * the server's name before the last part: {@code p64.set.p64.valkey.throughput}.
     */
    List<Figure> forEachPeer(List<Figure> figures) {
        List<Figure> all = new ArrayList<>();
        for (Figure figure : figures) {
            List<Figure> others = byContestant.keySet().stream()
                    .filter(peer -> figure.peer().equals("Redis")
                            && !peer.equals(SynapSource.NAME)
                            && !peer.equals(RedisSource.NAME))
                    .filter(peer -> !series(peer, figure.id()).samples().isEmpty())
                    .map(peer -> beside(figure, peer))
                    .toList();
            if (others.isEmpty() || !figure.theirs().samples().isEmpty()) {
                all.add(figure);
            }
            all.addAll(others);
        }
        return all;
    }

    private Figure beside(Figure figure, String peer) {
        String id = insert(peer, figure.id());
        Target target = isValkey(peer) ? figure.target() : Targets.of(id);
        return new Figure(
                id,
                figure.title(),
                figure.unit(),
                figure.better(),
                target,
                figure.guarded(),
                figure.ours(),
                ServerSource.title(peer),
                series(peer, figure.id()));
    }

    /** The targets beside Redis also apply beside Valkey. */
    private static boolean isValkey(String peer) {
        return Entrant.id(peer).startsWith("valkey");
    }

    /** A metric of Synap only. */
    Figure own(String id, String title, String unit, Better better) {
        return new Figure(id, title, unit, better, Targets.of(id), true, ours(id), "", Series.NONE);
    }

    /** A metric of Synap only that varies too much for the guard. */
    Figure ownUnguarded(String id, String title, String unit, Better better) {
        return new Figure(id, title, unit, better, Targets.of(id), false, ours(id), "", Series.NONE);
    }

    /**
     * One metric for each of the other servers, checked by the guard. The server's name is inserted before the last
     * part of the id: {@code queue.everysec.rabbitmq-quorum.throughput}. The samples have the id without it. If there
     * are no other servers, the result is one metric of Synap.
     */
    List<Figure> beside(List<String> peers, String id, String title, String unit, Better better) {
        List<Figure> figures = new ArrayList<>();
        for (String peer : peers) {
            if (!series(peer, id).samples().isEmpty()) {
                String full = insert(peer, id);
                Target target = Targets.of(isValkey(peer) ? full.replace(".valkey", ".redis") : full);
                figures.add(new Figure(full, title, unit, better, target, true, ours(id), peer, series(peer, id)));
            }
        }
        return figures.isEmpty() ? List.of(own(id, title, unit, better)) : figures;
    }

    /** The median of samples that must exist. */
    double median(String contestant, String id) {
        return series(contestant, id)
                .median()
                .orElseThrow(() -> new MeasurementException("no sample of " + id + " for " + contestant));
    }

    private static String insert(String peer, String id) {
        int last = id.lastIndexOf('.');
        return id.substring(0, last) + '.' + Entrant.id(peer) + id.substring(last);
    }

    private Series ours(String id) {
        return series(SynapSource.NAME, id);
    }

    private Series series(String contestant, String id) {
        return new Series(byContestant.getOrDefault(contestant, Map.of()).getOrDefault(id, List.of()));
    }
}
