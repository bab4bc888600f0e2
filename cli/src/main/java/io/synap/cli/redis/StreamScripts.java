package io.synap.cli.redis;

/**
 * Lua scripts with the effects of Redis 8's stream commands. A primary propagates these commands instead of their
 * effects, which depend on the consumer groups. A script reads the groups without a round trip, also in a transaction.
 * KEYS[1] is the stream, and ARGV[1] the name of the source's command. Immutable.
 */
final class StreamScripts {

    /**
     * ARGV[2] is the deletion policy. {@code unreference} applies it to an id, and returns whether the event may be
     * deleted: DELREF acknowledges it in all groups, and ACKED requires that all have read and acknowledged it. Ids are
     * compared as padded text, because Lua's numbers have only 53 bits.
     */
    private static final String POLICY = """
        local key, policy = KEYS[1], ARGV[2]
        local groups = policy == 'KEEPREF' and {} or redis.call('XINFO', 'GROUPS', key)
        local NAME, LAST_ID = 2, 8
        local function rank(id) return (string.format('%20s%20s', id:match('0*(%d*)%-?0*(%d*)')):gsub(' ', '0')) end
        local function unreference(id)
          for _, group in ipairs(groups) do
            if policy == 'DELREF' then
              redis.call('XACK', key, group[NAME], id)
            elseif rank(id) > rank(group[LAST_ID]) or redis.call('XPENDING', key, group[NAME], id, id, 1)[1] then
              return false
            end
          end
          return true
        end
        """;

    /** XDELEX and XACKDEL, with the policy, the group and the ids. XACKDEL ignores an id that is not pending. */
    static final String DELETE = POLICY + """
        for i = 4, #ARGV do
          if (ARGV[1] == 'XDELEX' or redis.call('XACK', key, ARGV[3], ARGV[i]) == 1) and unreference(ARGV[i]) then
            redis.call('XDEL', key, ARGV[i])
          end
        end
        """;

    /**
     * Trims with the policy, MAXLEN or MINID, and the threshold. It visits events in pages, and skips those that ACKED
     * keeps. Until it has skipped one, it removes whole blocks up to the next pending entry without reading them.
     */
    static final String TRIM = POLICY + """
        local function lesser(a, b) return rank(a) < rank(b) and a or b end
        local lengthMax, minId = 0, ARGV[4]
        if ARGV[3] == 'MAXLEN' then lengthMax, minId = tonumber(ARGV[4]), nil end
        local from, to = '-', minId or '18446744073709551615-18446744073709551615'
        for _, group in ipairs(policy == 'ACKED' and groups or {}) do to = lesser(to, group[LAST_ID]) end
        local length, hasSkipped = redis.call('XLEN', key), false
        while length > lengthMax do
          local page = redis.call('XRANGE', key, from, to, 'COUNT', 8)
          for _, event in ipairs(page) do
            local id = event[1]
            if length == lengthMax or (minId and rank(id) >= rank(minId)) then return end
            if not unreference(id) then
              hasSkipped = true
            elseif hasSkipped then
              length = length - redis.call('XDEL', key, id)
            else
              length = length - redis.call('XTRIM', key, 'MAXLEN', length - 1)
            end
            if id == to then return end
            from = '(' .. id
          end
          if #page < 8 then return end
          if not hasSkipped and length > lengthMax then
            local bound = to
            for _, group in ipairs(groups) do
              local pending = redis.call('XPENDING', key, group[NAME], from, '+', 1)[1]
              bound = pending and lesser(bound, pending[1]) or bound
            end
            length = length - redis.call('XTRIM', key, 'MINID', '~', bound, 'LIMIT', length - lengthMax)
          end
        end
        """;

    /**
     * XNACK, with the mode, the group, RETRYCOUNT or an empty string, FORCE, and the ids. As in a snapshot, a released
     * entry gets the consumer with the empty name. The entry of a deleted event stays as it is, because a claim would
     * remove it.
     */
    static final String RELEASE = """
        local key, mode, group = KEYS[1], ARGV[2], ARGV[3]
        for i = 6, #ARGV do
          local id = ARGV[i]
          local pending = redis.call('XPENDING', key, group, id, id, 1)[1]
          if (pending or ARGV[5] == 'true') and redis.call('XRANGE', key, id, id)[1] then
            local count = pending and pending[4] or 0
            local byMode = {SILENT = math.max(0, count - 1), FAIL = count, FATAL = '9223372036854775807'}
            count = ARGV[4] ~= '' and ARGV[4] or byMode[mode]
            redis.call('XCLAIM', key, group, '', 0, id, 'TIME', 0, 'RETRYCOUNT', count, 'FORCE', 'JUSTID')
          end
        end
        """;

    private StreamScripts() {}
}
