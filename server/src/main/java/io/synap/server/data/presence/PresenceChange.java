package io.synap.server.data.presence;

/**
 * A member joined or left a room, or changed its info.
 *
 * @param joined true also for a change of the info
 * @param members number of members after the change
 */
public record PresenceChange(boolean joined, PresentMember member, int members) {}
