# What the rules answer. An entry belongs to rules of classify/rules.yaml, or to a category for all other rules. The first entry that
# fits counts; "when" is a regular expression that the pattern or its example must contain.
- rules: [logic-exception]
  cause: The program has met a value that its code does not expect, such as a missing object or an index out of range.
  checks: [Open the first frame of the stack trace that is in your own code., Compare the first occurrence with the last deployment.,
    Find the input of a failed request by its trace or request id.]
- rules: [misuse]
  when: duplicate key|constraint
  cause: The program writes a row that a constraint of the database forbids, often because a request is repeated or two run at once.
  checks: [Look up the constraint and the value that the message names., Check whether retries of this write are idempotent.]
- rules: [misuse]
  cause: A function was called with a wrong argument or at a wrong time, such as after a resource was closed.
  checks: [Find the caller in the stack trace., Read the records just before it; an earlier error often leaves this state.]
- rules: [assertion]
  cause: The program has found a state that its authors consider impossible. This is a defect, or its data is damaged.
  checks: [Keep the data and the log before you restart it., Search the program's issues and release notes for the text of the assertion.]
- rules: [crash, trap]
  cause: A process has used invalid memory or an invalid instruction. The usual causes are a defect in native code and a library that
    does not fit.
  checks: [Get the stack from the core dump (coredumpctl info)., Check which programs and libraries were updated.,
    'If only one machine has it, test that machine''s memory.']
- rules: [deadlock]
  cause: Threads or transactions block or disturb each other, usually because they take locks in different orders.
  checks: ['Take a thread dump, or read the database''s report of the deadlock.', 'Take locks in one order, and keep transactions short.']
- rules: [unhandled, program, code]
  cause: The program has failed in a way that it does not handle.
  checks: [Read the whole entry and the records of the same request for the first exception.,
    Compare the first occurrence with the last deployment.]
- rules: [memory]
  cause: A process needed more memory than its heap, its container or the machine allows.
  checks: [Find which limit was hit (dmesg -T; kubectl describe pod; the maximum heap).,
    'Look at its memory over time: steady growth is a leak, and a jump is one large request.', Take a heap dump before you raise the limit.]
- rules: [disk-full]
  when: read-only file system|EROFS
  cause: The file system is read-only. It was mounted so, or the kernel has protected it after an error of the disk.
  checks: [Read the options of the mount (findmnt)., Look for errors of the disk (dmesg -T).]
- rules: [disk-full]
  cause: A file system has no free blocks or inodes, or a quota is used up.
  checks: [Check space and inodes (df -h; df -i)., Find what has grown (du -xh) and deleted files that are still open (lsof +L1).,
    Check the rotation of logs and the retention of data.]
- rules: [storage]
  cause: A disk or a network volume fails, is missing, or returns damaged data.
  checks: [Look for the device in the kernel's log (dmesg -T)., Read its health (smartctl -a) and the state of its array or volume.,
    Verify your backups before you repair anything.]
- rules: [hardware, device]
  cause: A device, its driver or its firmware reports a fault.
  checks: ['Check whether one machine has most of the records; if so, move its work away.', Read the hardware's event log (ipmitool sel list).,
    Watch the rate; corrected errors that become more frequent precede a failure.]
- rules: [kernel]
  cause: The kernel or a task has stopped making progress, often because of storage that hangs, a driver or an overloaded host.
  checks: [Read the call trace after this line., Check the latency of the disks and the steal time of the CPU.]
- rules: [exhausted]
  when: too many open files|\bE[MN]FILE
  cause: The process has used up its file descriptors. It leaks them, or its limit is too low for its load.
  checks: [Compare its open files (lsof -p PID) with its limit (prlimit -p PID)., Look for many sockets in CLOSE_WAIT (ss -tanp).]
- rules: [exhausted]
  cause: A pool, a queue or a limit is used up. Work arrives faster than it ends, or what it takes is not given back.
  checks: [Check whether the traffic has risen or a service behind it has become slower.,
    Look for long queries and for connections that are never returned., Raise the limit only if what is behind it can take more.]
- rules: [unreachable]
  when: connection refused|ECONNREFUSED
  cause: The host answers, but nothing listens on that port. The service is down, is restarting, or has another address.
  checks: [Check that the service runs and where it listens (ss -ltnp)., Read its own log at the time of the first record.,
    Compare host and port with the client's configuration.]
- rules: [unreachable]
  when: name resolution|EAI_AGAIN
  cause: The name server does not answer.
  checks: [Resolve the name from the same machine or container (getent hosts NAME)., Check the name servers in resolv.conf.]
- rules: [unreachable]
  cause: The other side cannot be reached or does not answer in time. It is down or overloaded, or the network drops the packets.
  checks: [Connect to it from the same machine (nc -vz HOST PORT)., Read its own log at the time of the first record.,
    Check recent changes of firewalls and routes.]
- rules: [connection, transfer]
  cause: A connection has broken or timed out. The other side has restarted or is slow, or something between them closes connections.
  checks: [Read the log of the other side at the same time., Check whether one peer has most of the records.,
    Compare the idle timeouts of both sides and of any proxy.]
- rules: [gateway]
  cause: A proxy has got no usable answer from the service behind it.
  checks: [Check the health and the restarts of that service., Compare its response times with the proxy's timeout.]
- rules: [cluster]
  cause: Members of a cluster do not hear from each other in time, or one of them is not healthy.
  checks: [List the members and check that a majority is up., Look for pauses and full disks on the member that is named.,
    Check the network and the clocks between them.]
- rules: [machine, infrastructure]
  cause: The words point to a machine or the network, but name no cause.
  checks: ['Check CPU, memory, disk and network of the machine at that time.', Check whether other programs there fail at the same time.]
- rules: [setting]
  when: already in use|EADDRINUSE|BindException|failed to bind
  cause: The program cannot listen on its address, usually because another process or an earlier instance has the port.
  checks: [Find the process that has the port (ss -ltnp)., Check that the address belongs to this machine.]
- rules: [permission]
  cause: The program's account lacks a permission, or its credentials are wrong or were rotated.
  checks: [Check as which user or role it runs., 'For a file, check every folder of the path (namei -l PATH) and SELinux or AppArmor.',
    'For a service, check the grants and the age of the credentials.']
- rules: [missing-file]
  when: (database|role|relation|column) .{1,100} does not exist|unknown (database|topic)|no such table|NoSuchBucket
  cause: The program uses a table, database or other object that does not exist there.
  checks: [Check that all migrations have run., Check that it is connected to the right environment.]
- rules: [missing-file, absent]
  cause: Something that the program expects is not there, often because of a wrong path, name or working directory.
  checks: [Look for it as the program's user and inside its container., Check the mounts and what the last deployment contains.]
- rules: [missing-module]
  cause: A library, a module or an image is missing or cannot be loaded.
  checks: [Compare its name and version with what the deployment contains., Check the search path and the access to the registry.]
- rules: [version]
  cause: Two parts have versions that do not fit, or a feature is used that will be removed.
  checks: [Compare the versions that run with those that were tested., Read the release notes of the part that was updated last.]
- rules: [certificate]
  cause: TLS has failed. A certificate has expired, is for another name or is not trusted, or one side does not speak TLS.
  checks: ['Read the dates, names and chain (openssl s_client -connect HOST:PORT).', Check the client's trusted authorities and its clock.]
- rules: [unknown-name]
  cause: A host name does not resolve. It is misspelt, or is known only in another network or namespace.
  checks: [Resolve it from the same machine or container (getent hosts NAME)., Compare it with the configuration.]
- rules: [setting, setup, configuration]
  cause: A setting is missing, wrong or not supported.
  checks: [Compare the setting that the message names with an environment that works., Check the last change of the configuration.]
- rules: [login]
  cause: A client has failed to log in. Many user names from few addresses mean guessing; one name at regular times means a program
    with old credentials.
  checks: [Count the records by address and by user., Look for a successful login from the same addresses.,
    'If it is guessing, limit the attempts and turn off logins with passwords.']
- rules: [scan]
  cause: Somebody probes the service. This is usual for a public address.
  checks: [Check whether the same addresses had any success., Close the port to networks that do not need it.]
- rules: [bad-request, unknown-page, remote-user]
  cause: A client has sent a request that the service refuses, or has given up before it was accepted.
  checks: ['Count the records by client; if it is one of yours, check its last release.',
    'If many clients began at once, check your own last change.']
- rules: [client-left, client-connection]
  cause: A client has closed its connection early. A few are normal; many mean that the answers are too slow.
  checks: [Compare the response times with the timeouts of the clients.]
- rules: [provider]
  cause: Another service has refused the request, because of a rate limit or a decision of its own.
  checks: [Read its reason in the message., 'For a limit, compare your rate with the quota, and retry with growing pauses.']
- rules: [third-party]
  cause: The service of another company fails or is slow.
  checks: [Read its status page for that time., Check that your calls have timeouts and that failed ones are repeated.]
- rules: [caller, external]
  cause: The words point to a client or another service, but name no cause.
  checks: [Check whether one client has most of the records.]
- rules: [none]
  cause: The rules find no sign of a problem in it.
  checks: ['If it is a problem, correct its class or write an entry in the knowledge base.']
