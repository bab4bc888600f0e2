package io.synap.spring;

import io.micrometer.observation.ObservationRegistry;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.job.JobTypeSettings;
import io.synap.client.job.JobWorkerSetup;
import io.synap.client.job.ScheduleSettings;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.WorkerSetup;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.GroupWorkerBuilder;
import io.synap.client.room.SharedGroupSettings;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the listener methods of all beans. Confined to the thread that starts the context. It reads bean types instead
 * of post-processing instances, so it also finds lazy and scoped beans.
 */
final class ListenerScanner {
    private static final System.Logger LOG = System.getLogger(ListenerScanner.class.getName());

    // By default, a group listener prefetches as much as a queue worker.
    private static final int PREFETCH_MIN = 32;
    private static final int PREFETCH_PER_HANDLER = 4;

    private final ConfigurableListableBeanFactory beans;
    private final SynapClient client;
    private final SynapCodecs codecs;
    private final Duration grace;

    ListenerScanner(ConfigurableListableBeanFactory beans, SynapClient client, SynapCodecs codecs, Duration grace) {
        this.beans = beans;
        this.client = client;
        this.codecs = codecs;
        this.grace = grace;
    }

    List<ListenerEndpoint> scan() {
        List<ListenerEndpoint> endpoints = new ArrayList<>();
        for (String beanName : beans.getBeanNamesForType(Object.class)) {
            String scopedTarget = ScopedProxyUtils.getTargetBeanName(beanName);
            Class<?> type = AutoProxyUtils.determineTargetClass(
                    beans, beans.containsBean(scopedTarget) ? scopedTarget : beanName);
            if (type != null && !ScopedProxyUtils.isScopedTarget(beanName)) {
                listenerMethods(type).forEach(method -> addEndpoints(beanName, type, method, endpoints));
            }
        }
        return endpoints;
    }

    private static List<Method> listenerMethods(Class<?> type) {
        ReflectionUtils.MethodFilter isListener =
                method -> AnnotatedElementUtils.hasAnnotation(method, QueueListener.class)
                        || AnnotatedElementUtils.hasAnnotation(method, GroupListener.class)
                        || AnnotatedElementUtils.hasAnnotation(method, JobListener.class);
        try {
            return type.getName().startsWith("org.springframework.")
                    ? List.of()
                    : List.copyOf(MethodIntrospector.selectMethods(type, isListener));
        } catch (IllegalStateException | NoClassDefFoundError e) {
            // A library's bean may have methods whose signatures name an absent optional dependency.
            LOG.log(System.Logger.Level.WARNING, "cannot search {0} for listeners: {1}", type.getName(), e);
            return List.of();
        }
    }

    private void addEndpoints(String beanName, Class<?> type, Method method, List<ListenerEndpoint> endpoints) {
        String name = beanName + "." + method.getName();
        QueueListener queue = AnnotatedElementUtils.findMergedAnnotation(method, QueueListener.class);
        GroupListener group = AnnotatedElementUtils.findMergedAnnotation(method, GroupListener.class);
        JobListener job = AnnotatedElementUtils.findMergedAnnotation(method, JobListener.class);
        ObservationRegistry observations =
                beans.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP);
        try {
            ListenerMethod target = new ListenerMethod(name, beans.getBean(beanName), type, method, observations);
            if (queue != null) {
                endpoints.add(queueEndpoint(name, queue, target));
            }
            if (group != null) {
                endpoints.add(groupEndpoint(name, group, target));
            }
            if (job != null) {
                endpoints.add(jobEndpoint(name, job, target));
            }
        } catch (IllegalArgumentException | IllegalStateException | DateTimeException e) {
            throw new IllegalStateException("the listener " + name + " is invalid: " + e.getMessage(), e);
        }
    }

    private ListenerEndpoint queueEndpoint(String name, QueueListener listener, ListenerMethod method) {
        String queue = resolve(listener.queue());
        QueueSettings limited =
                withInteger(QueueSettings.none(), QueueSettings::maxDeliveries, listener.maxDeliveries());
        limited = withInteger(limited, QueueSettings::inFlightMax, listener.inFlightMax());
        limited = withInteger(limited, QueueSettings::fairnessInFlightMax, listener.fairnessInFlightMax());
        limited = withInteger(limited, QueueSettings::rateMax, listener.rateMax());
        limited = withDuration(limited, QueueSettings::ratePeriod, listener.ratePeriod());
        QueueSettings settings = withBackoff(limited, limited::backoff, listener.backoffMin(), listener.backoffMax());
        WorkerSetup<Object> defaults = client.queues(codecs.forType(method.messageType(Delivery.class)))
                .worker(queue)
                .concurrency(Integer.parseInt(resolve(listener.concurrency())))
                .grace(grace);
        WorkerSetup<Object> worker = withInteger(defaults, WorkerSetup::prefetch, listener.prefetch());
        return new ListenerEndpoint(
                name,
                () -> client.queues().blocking().create(queue, settings),
                () -> worker.handle(delivery -> method.invoke(delivery, delivery.payload())));
    }

    private ListenerEndpoint groupEndpoint(String name, GroupListener listener, ListenerMethod method) {
        String room = resolve(listener.room());
        String group = resolve(listener.group());
        SharedGroupSettings limited = withInteger(
                SharedGroupSettings.unchanged(), SharedGroupSettings::maxDeliveries, listener.maxDeliveries());
        SharedGroupSettings settings =
                withBackoff(limited, limited::backoff, listener.backoffMin(), listener.backoffMax());
        int concurrency = Integer.parseInt(resolve(listener.concurrency()));
        GroupWorkerBuilder<Object> defaults = client.rooms(codecs.forType(method.messageType(GroupDelivery.class)))
                .worker(room, group)
                .concurrency(concurrency)
                .prefetch(Math.max(PREFETCH_MIN, PREFETCH_PER_HANDLER * concurrency))
                .grace(grace);
        GroupWorkerBuilder<Object> worker = withInteger(defaults, GroupWorkerBuilder::prefetch, listener.prefetch());
        return new ListenerEndpoint(
                name,
                () -> {
                    client.rooms().blocking().getOrCreate(room);
                    client.rooms().group(room, group).blocking().configure(settings);
                },
                () -> worker.handle(delivery -> method.invoke(delivery, delivery.value())));
    }

    private ListenerEndpoint jobEndpoint(String name, JobListener listener, ListenerMethod method) {
        String type = resolve(listener.type());
        JobTypeSettings settings = jobTypeSettings(listener);
        String cron = resolve(listener.cron());
        ScheduleSettings schedule = scheduleSettings(listener);
        JobWorkerSetup<Object, Object> defaults = client.jobs(
                        jobCodec(method.jobPayloadType()), jobCodec(method.jobResultType()))
                .worker(type)
                .concurrency(Integer.parseInt(resolve(listener.concurrency())))
                .grace(grace);
        JobWorkerSetup<Object, Object> worker = withInteger(defaults, JobWorkerSetup::prefetch, listener.prefetch());
        return new ListenerEndpoint(
                name,
                () -> {
                    client.jobs().blocking().declareType(type, settings);
                    if (!cron.isEmpty()) {
                        client.jobs().blocking().declareSchedule(scheduleId(type), type, cron, schedule);
                    }
                },
                () -> worker.handleWithResult(job -> method.invoke(job, job.payload())));
    }

    /** The id of a schedule cannot contain the braces of a hash tag. */
    private static String scheduleId(String type) {
        return type.replace("{", "").replace('}', '.');
    }

    private static ZoneId zoneIgnoringCase(String name) {
        return ZoneId.of(ZoneId.getAvailableZoneIds().stream()
                .filter(name::equalsIgnoreCase)
                .findFirst()
                .orElse(name));
    }

    /** An absent parameter or result is never converted, so it needs no mapper. */
    private Codec<Object> jobCodec(Optional<Type> type) {
        return type.isPresent() ? codecs.json(type.get()) : codecs.forType(byte[].class);
    }

    private JobTypeSettings jobTypeSettings(JobListener listener) {
        JobTypeSettings settings =
                withInteger(JobTypeSettings.none(), JobTypeSettings::attemptsMax, listener.attemptsMax());
        settings = withDuration(settings, JobTypeSettings::backoff, listener.backoff());
        settings = withInteger(settings, JobTypeSettings::inFlightMax, listener.inFlightMax());
        settings = withInteger(settings, JobTypeSettings::fairnessInFlightMax, listener.fairnessInFlightMax());
        settings = withDuration(settings, JobTypeSettings::dedupWindow, listener.dedupWindow());
        settings = withInteger(settings, JobTypeSettings::rateMax, listener.rateMax());
        return withDuration(settings, JobTypeSettings::ratePeriod, listener.ratePeriod());
    }

    private ScheduleSettings scheduleSettings(JobListener listener) {
        String zone = resolve(listener.zone());
        String overlap = resolve(listener.overlap()).toUpperCase(Locale.ROOT);
        Assert.isTrue(List.of("", "ALLOW", "SKIP").contains(overlap), "overlap must be allow or skip");
        ScheduleSettings settings = ScheduleSettings.none();
        settings = zone.isEmpty() ? settings : settings.timeZone(zoneIgnoringCase(zone));
        return overlap.isEmpty() ? settings : settings.overlap(ScheduleSettings.Overlap.valueOf(overlap));
    }

    private <S> S withInteger(S settings, BiFunction<S, Integer, S> setter, String attribute) {
        String value = resolve(attribute);
        return value.isEmpty() ? settings : setter.apply(settings, Integer.valueOf(value));
    }

    private <S> S withDuration(S settings, BiFunction<S, Duration, S> setter, String attribute) {
        String value = resolve(attribute);
        return value.isEmpty() ? settings : setter.apply(settings, DurationStyle.detectAndParse(value));
    }

    private <S> S withBackoff(
            S settings, BiFunction<Duration, Duration, S> setter, String minAttribute, String maxAttribute) {
        String min = resolve(minAttribute);
        String max = resolve(maxAttribute);
        Assert.isTrue(min.isEmpty() == max.isEmpty(), "set both backoffMin and backoffMax, or neither");
        return min.isEmpty()
                ? settings
                : setter.apply(DurationStyle.detectAndParse(min), DurationStyle.detectAndParse(max));
    }

    private String resolve(String attribute) {
        return Objects.requireNonNullElse(beans.resolveEmbeddedValue(attribute), "");
    }
}
