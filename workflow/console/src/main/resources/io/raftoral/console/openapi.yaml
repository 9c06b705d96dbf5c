openapi: 3.1.0
info:
  title: Raftoral
  version: "1"
  summary: Inspect and operate workflows over HTTP.
  license: {name: MIT, identifier: MIT}
  description: |
    Every node with a console serves this API, and `raftoral console` serves it for a cluster. Any instance covers the whole
    cluster.

    **IDs.** A workflow ID is any string of at most 256 bytes. In a path it is percent-encoded, `/` as `%2F`.

    **Values** of workflows (inputs, results, variables, signals, update and query results) are JSON and are embedded in responses.
    To preserve their exact text, such as numbers with more digits than your language supports, pass `values=text`:
    each value is then an object `{"text": "…", "length": 12}` with the JSON as a string, truncated after `valueChars` characters.
    Values in the fields of the request then have this form too, and may omit `length`. A body that is itself a value stays plain JSON.

    **Idempotency.** A start, signal, update, cancellation, termination, restart, purge or batch with the same `Idempotency-Key` is
    applied once, however often and at whichever node it arrives (for a batch: at the same console). A request without the header
    gets a new key, which is safe unless you retry the request yourself.

    **Dry runs.** With `dryRun=true` a `POST` changes nothing. The response describes what it would do and includes the equivalent
    `raftoral` command.

    **Errors** are `application/problem+json` (RFC 9457). `code` is machine-readable, and `detail` tells a person what to do.
    If `retryable` is true, the request was not applied and may succeed later: see `Retry-After`.

    **Access control.** A loopback console without an access file is open to everyone. Otherwise callers need a token, a client certificate
    or a trusted proxy. A reader may send `GET` requests, queries and dry runs, and a starter may send starts, signals and completions. An update needs both roles.
    A worker may use only `/tasks` and `/completions`. Browser requests must be same-origin.

    **Compatibility.** Later releases add paths, parameters, fields, event names and codes: ignore those that you do not know.
servers:
  - url: /api/v1
security:
  - {}
  - token: []
  - certificate: []
tags:
  - {name: cluster, description: "Nodes, statistics and events"}
  - {name: runs, description: "Find and read runs"}
  - {name: actions, description: "Start, signal, query and repair runs"}
  - {name: batches, description: "One action on many runs"}
  - {name: schedules, description: "Recurring workflow starts"}
  - {name: queues, description: "Concurrency and rate limits for runs and side effects"}
  - {name: tasks, description: "The worker protocol, and completion by token"}

paths:
  /session:
    get:
      tags: [cluster]
      operationId: getSession
      summary: Get the caller's identity and role
      responses:
        "200":
          description: The caller has at least read access
          content: {application/json: {schema: {$ref: "#/components/schemas/Session"}}}
        default: {$ref: "#/components/responses/Problem"}

  /openapi.yaml:
    get:
      tags: [cluster]
      operationId: getInterface
      summary: This document
      responses:
        "200":
          description: The document
          content: {application/yaml: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Problem"}

  /cluster:
    get:
      tags: [cluster]
      operationId: getCluster
      summary: Get the status that each node reports
      responses:
        "200":
          description: Unresponsive nodes are listed as unreachable
          content: {application/json: {schema: {$ref: "#/components/schemas/Cluster"}}}
        default: {$ref: "#/components/responses/Problem"}

  /statistics:
    get:
      tags: [cluster]
      operationId: getStatistics
      summary: Get run counts by type and status, and the run that has been stuck longest
      responses:
        "200":
          description: The counts of one node, usually less than a second old
          content: {application/json: {schema: {$ref: "#/components/schemas/Statistics"}}}
        default: {$ref: "#/components/responses/Problem"}

  /failing-steps:
    get:
      tags: [runs]
      operationId: listFailingSteps
      summary: Get the steps that are being retried or wait for an operator, by workflow type, step and exception class
      description: The 100 largest groups, largest first. Refused until every member runs release 0.10.0.
      parameters:
        - name: workflow
          in: query
          description: Only the steps of this workflow's latest run
          schema: {type: string}
      responses:
        "200":
          description: The groups
          content:
            application/json:
              schema:
                type: object
                required: [groups, command]
                properties:
                  groups: {type: array, items: {$ref: "#/components/schemas/FailingGroup"}}
                  command: {type: string}
        default: {$ref: "#/components/responses/Problem"}

  /activity:
    get:
      tags: [cluster]
      operationId: getActivity
      summary: Get activity counts for the last hour as a time series
      parameters:
        - name: stepSeconds
          in: query
          description: The width of each time bucket
          schema: {type: integer, minimum: 1, maximum: 600, default: 10}
        - name: seconds
          in: query
          description: How far back the series goes
          schema: {type: integer, minimum: 1, maximum: 3600, default: 3600}
      responses:
        "200":
          description: Counts, oldest first
          content: {application/json: {schema: {$ref: "#/components/schemas/Activity"}}}
        default: {$ref: "#/components/responses/Problem"}

  /events:
    get:
      tags: [cluster]
      operationId: getEvents
      summary: Stream changes as server-sent events
      description: |
        Each topic starts with its current state, so a client that loses the connection simply reconnects. A slow
        reader receives the newest state and misses intermediate ones. One connection serves a whole page.

        Where headers are needed (a token), read the stream with `fetch`: `EventSource` cannot send any.

        | event | data | sent |
        |---|---|---|
        | `cluster` | `Cluster` | when a node changes, at most once a second |
        | `statistics` | `Statistics` | when counts change, at most once a second |
        | `activity` | `Activity`, with one step | each second |
        | `run` | `RunChange` | when a subscribed run changes, at most twice a second |
        | `batch` | `Batch` | while it is running, at most twice a second |
        | `problem` | `Problem` | when a topic is temporarily unavailable; the topic resumes automatically |
        | `unavailable` | `Problem` | while the cluster does not respond, as without a majority; all topics may be stale |
        | `available` | `{}` | when it responds again |
      parameters:
        - name: topic
          in: query
          description: The topics to subscribe to
          schema: {type: array, maxItems: 4, items: {type: string, enum: [cluster, statistics, activity, batches]}}
          explode: true
        - name: run
          in: query
          description: The workflow IDs to subscribe to
          schema: {type: array, maxItems: 16, items: {type: string}}
          explode: true
      responses:
        "200":
          description: An endless event stream
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Problem"}

  /types:
    get:
      tags: [runs]
      operationId: listTypes
      summary: List the registered workflow types, with the signals, updates and queries that they accept
      responses:
        "200":
          description: Ordered by name
          content: {application/json: {schema: {$ref: "#/components/schemas/TypeList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /types/{type}/pause:
    parameters: [{name: type, in: path, required: true, schema: {type: string}}]
    post:
      tags: [runs]
      operationId: pauseType
      summary: Pause a workflow type, so that none of its side effects, tasks or compensations starts
      description: Attempts in flight finish, and starts and messages are still accepted. Timers and run timeouts continue.
      parameters: [{$ref: "#/components/parameters/dryRun"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /types/{type}/resume:
    parameters: [{name: type, in: path, required: true, schema: {type: string}}]
    post:
      tags: [runs]
      operationId: resumeType
      summary: Resume a paused workflow type, or change the rate at which it resumes
      parameters: [{$ref: "#/components/parameters/dryRun"}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                rate: {type: integer, minimum: 1, description: "How many held steps start per period; unlimited by default. Steps that become due later are not limited"}
                periodMs: {type: integer, format: int64, minimum: 1, default: 1000}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /paused-types:
    get:
      tags: [runs]
      operationId: listPausedTypes
      summary: List the workflow types that are paused, or whose held steps are still being released
      responses:
        "200":
          description: Ordered by name
          content: {application/json: {schema: {$ref: "#/components/schemas/PausedTypeList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs:
    get:
      tags: [runs]
      operationId: listRuns
      summary: Find runs
      description: |
        A page is full unless it is the last one, or `where` has scanned very many runs: then `examined` is the number scanned, and
        `nextPageToken` continues the scan. With `Accept: application/x-ndjson` all matches are streamed as they are found, one run per
        line, without pagination; stop reading when you have enough. With `Accept: text/csv` the response is a table for spreadsheets: strings
        that would be read as a formula, number or date get a leading apostrophe, and searchable values have columns. Both formats have
        whole values and errors, which a page shortens. A value whose name is already a column, such as `status`,
        gets the heading `values.status`.
      parameters:
        - {$ref: "#/components/parameters/type"}
        - {$ref: "#/components/parameters/status"}
        - {$ref: "#/components/parameters/idPrefix"}
        - {$ref: "#/components/parameters/text"}
        - {$ref: "#/components/parameters/failure"}
        - {$ref: "#/components/parameters/startedFrom"}
        - {$ref: "#/components/parameters/startedBefore"}
        - {$ref: "#/components/parameters/endedFrom"}
        - {$ref: "#/components/parameters/endedBefore"}
        - {$ref: "#/components/parameters/parent"}
        - {$ref: "#/components/parameters/stuckSeconds"}
        - {$ref: "#/components/parameters/diverged"}
        - {$ref: "#/components/parameters/newest"}
        - {$ref: "#/components/parameters/where"}
        - {$ref: "#/components/parameters/release"}
        - {$ref: "#/components/parameters/changed"}
        - {$ref: "#/components/parameters/unchanged"}
        - name: dueBefore
          in: query
          description: |
            Only open runs with a timer due before this time, such as the end of a sleep, a retry or a deadline. The earliest comes
            first, regardless of `sort`. If the total is unknown, only 10,000 runs may have been examined.
          schema: {type: string, format: date-time}
        - name: groupBy
          in: query
          description: |
            Counts all matches by `release` (the service release that ended them), by `version` (their workflow type's version),
            or by a searchable value
          schema: {type: string}
        - name: sort
          in: query
          description: The sort order; `-` means descending. Open runs sort as if they had ended last.
          schema: {type: string, enum: [-started, started, -ended, ended, id, -id, type, -type], default: -started}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/pageToken"}
      responses:
        "200":
          description: Runs
          content:
            application/json: {schema: {$ref: "#/components/schemas/RunPage"}}
            application/x-ndjson: {schema: {$ref: "#/components/schemas/Run"}}
            text/csv: {schema: {type: string}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      tags: [actions]
      operationId: startRun
      summary: Start a run, or return the existing one
      description: |
        The same ID identifies the same run. Once this responds, the run survives the failure of any minority of nodes.
        With `update`, the request waits for its `answer`, and has the roles and errors of an update. The run stays started if the update fails.
      parameters:
        - {name: traceparent, in: header, description: "W3C trace context. It becomes a header of the run, unless the body has one", schema: {type: string}}
        - {name: tracestate, in: header, description: "Stored together with `traceparent`", schema: {type: string}}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Start"}}}
      responses:
        "200":
          description: The run exists; `Location` has its path
          headers: {Location: {schema: {type: string}}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Done"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getRun
      summary: Get a run's details, without its journal
      parameters:
        - {$ref: "#/components/parameters/includeExport"}
        - {$ref: "#/components/parameters/run"}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: Reflects every write acknowledged before the request
          content: {application/json: {schema: {$ref: "#/components/schemas/RunDetail"}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      tags: [actions]
      operationId: deleteRun
      summary: Delete one finished run with its history
      description: |
        Other runs of the ID are kept. Responds with 400 if the run is open or another run needs it, and with 404 if it does not
        exist. With `run`, the request is safe to repeat. A dry run only returns the command.
      parameters:
        - name: run
          in: query
          description: The number of the run to delete; the latest run of the ID by default
          schema: {type: integer, minimum: 1}
        - {$ref: "#/components/parameters/dryRun"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/result:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: awaitResult
      summary: Wait for a run to end
      parameters:
        - {$ref: "#/components/parameters/includeExport"}
        - name: waitSeconds
          in: query
          description: How long to wait; repeat the request to wait longer
          schema: {type: integer, minimum: 0, maximum: 60, default: 30}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: The run has ended
          content: {application/json: {schema: {$ref: "#/components/schemas/Result"}}}
        "202":
          description: It has not ended; `status` is `RUNNING`
          content: {application/json: {schema: {$ref: "#/components/schemas/Result"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/earlier:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: listRunsOfId
      summary: List all runs of this workflow ID, newest first
      description: A restart and continue-as-new each create a new run with the same workflow ID.
      responses:
        "200":
          description: The current run and the earlier runs that are still retained
          content: {application/json: {schema: {$ref: "#/components/schemas/RunPage"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/journal:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getJournal
      summary: Get a run's journal
      description: |
        The main branch comes first, then the others by depth and path. With `Accept: application/x-ndjson` the whole journal
        is streamed, one entry per line.
      parameters:
        - {$ref: "#/components/parameters/includeExport"}
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The maximum number of entries per page
          schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}
        - {$ref: "#/components/parameters/pageToken"}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: Part of the journal, or all of it
          content:
            application/json: {schema: {$ref: "#/components/schemas/JournalPage"}}
            application/x-ndjson: {schema: {$ref: "#/components/schemas/JournalEntry"}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/timeline:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getTimeline
      summary: Get a run's timeline
      parameters:
        - {$ref: "#/components/parameters/includeExport"}
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The maximum number of bars. If there are more, failed, open and longest bars are kept.
          schema: {type: integer, minimum: 1, maximum: 5000, default: 1000}
        - name: find
          in: query
          description: Only bars whose kind and name contain this string, such as `charge`, ignoring case
          schema: {type: string}
      responses:
        "200":
          description: Bars ordered by start time
          content: {application/json: {schema: {$ref: "#/components/schemas/Timeline"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/conversation:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getConversation
      summary: Get an agent's conversation with its language models
      description: |
        The model calls recorded by `raftoral-spring-ai` and `raftoral-langchain4j`, in journal order. A run without model calls
        has an empty conversation.
      parameters:
        - {$ref: "#/components/parameters/includeExport"}
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The maximum number of calls; the newest are returned
          schema: {type: integer, minimum: 1, maximum: 1000, default: 200}
        - name: before
          in: query
          description: Only calls with a lower number than this, for paging backwards
          schema: {type: integer, minimum: 1}
        - name: textChars
          in: query
          description: The maximum length of each text
          schema: {type: integer, minimum: 1, maximum: 1000000, default: 20000}
      responses:
        "200":
          description: The newest calls, in chronological order
          content: {application/json: {schema: {$ref: "#/components/schemas/Conversation"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/variables/{name}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/name"}
    get:
      tags: [runs]
      operationId: getVariable
      summary: Get a replicated variable and its history
      parameters:
        - {$ref: "#/components/parameters/includeExport"}
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The maximum number of changes, counted from the newest
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: Newest change first
          content: {application/json: {schema: {$ref: "#/components/schemas/Variable"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/variables/{name}/changes:
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get:
      tags: [runs]
      operationId: watchVariable
      summary: Wait for the assignments of a replicated variable
      description: |
        Repeat the request with the response's `cursor`, at any console, until `end` is set. Each committed assignment then arrives
        once and in order, also across continue-as-new; the initial value is not an assignment. After a 429, 503 or 504, retry
        with the same cursor. Send the first request with `waitSeconds=0`, so that you have a cursor before you wait.

        A deleted run is a 404. These are a 400: an undeclared variable, a cursor from before a restore, a run with the `THREADS`
        scheduler, and an encrypted value without `--console-values`.
      parameters:
        - {name: after, in: query, description: "A cursor, or `latest` to start with the last assigned value. `settled` also waits up to a second for earlier messages, and omits that value if they replace it. By default, the beginning of the newest run", schema: {type: string}}
        - {name: waitSeconds, in: query, description: "How long to wait if there is no change", schema: {type: integer, minimum: 0, maximum: 60, default: 30}}
        - {$ref: "#/components/parameters/values"}
      responses:
        "200":
          description: The next changes, oldest first; none if the wait timed out
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangePage"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/replicas:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getReplicas
      summary: Get the state of the run's replica on each node
      responses:
        "200":
          description: One for each node
          content: {application/json: {schema: {$ref: "#/components/schemas/ReplicaList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/signals/{name}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/name"}
    post:
      tags: [actions]
      operationId: signalRun
      summary: Send a signal to a run without waiting for it to be processed
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Value"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/updates/{name}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/name"}
    post:
      tags: [actions]
      operationId: updateRun
      summary: Send an update to a run and wait for its result
      description: |
        If the workflow rejects the update, the error code is `UPDATE_REFUSED`. On a timeout it is `OUTCOME_UNKNOWN`:
        repeat the request with the same `Idempotency-Key` to continue waiting.
      parameters:
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Value"}
      responses:
        "200": {$ref: "#/components/responses/Answered"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/queries/{name}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/name"}
    post:
      tags: [actions]
      operationId: queryRun
      summary: Query a run; allowed for readers
      description: The name is a query of the workflow type or a replicated variable. Suspended and finished runs can be queried too.
      parameters:
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Value"}
      responses:
        "200": {$ref: "#/components/responses/Answered"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/cancel:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: cancelRun
      summary: Cancel a run; its code may run compensations
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Reason"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/terminate:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: terminateRun
      summary: Terminate a run immediately, without running its code or compensations
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Reason"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/retry-step:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: retryStep
      summary: Retry a failed side effect or task now, with the same operation key
      description: Ends its backoff or its wait for an operator, or restarts a failed run just before it. The status is 400 if the key cannot be kept.
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                step: {type: string, description: "The side effect's name. Defaults to all that wait, or have failed the run"}
                confirm: {type: boolean, description: "Accepts the `keyWarning` of a dry run. Without it, such a retry is refused"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/fail-step:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: failStep
      summary: Give up on a side effect or task that waits for a retry
      description: >-
        The workflow code receives its last failure, and a saga compensates. For a bug that blocks the run, which `/failing-steps` lists as
        `#code`, `#compensation` or `#signal NAME`, this lets its exception through once. In a handler, that drops the one signal.
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [step]
              properties:
                step: {type: string, description: "The side effect's name"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/waiting-calls:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [actions]
      operationId: listWaitingCalls
      summary: List up to 100 calls that `complete-step` can complete
      parameters:
        - {name: typeOf, in: query, schema: {type: string}, description: "The `call` whose `resultType` to include. Asking for it wakes a sleeping run"}
      responses:
        "200":
          description: The calls that wait for a retry, or are held by a pause
          content:
            application/json:
              schema:
                type: object
                required: [calls]
                properties:
                  calls: {type: array, items: {$ref: "#/components/schemas/WaitingCall"}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/complete-step:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: completeStep
      summary: Supply the result of a side effect or task that waits for a retry
      description: The step's code does not run again, so a `transactions.once` in it writes no rows. A dry run finds the call, and has the run check the result.
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [step]
              properties:
                step: {type: string, description: "The side effect's name"}
                at: {type: string, description: "The branch and position of the call's latest attempt, such as `1.0.4`. Required if several calls of this name wait. The request is refused if another attempt has started since"}
                result: {description: "A value with all properties of the step's result type. Omit it if the step returns nothing"}
      responses:
        "200":
          description: The result is recorded, unless this is a dry run
          content:
            application/json:
              schema: {$ref: "#/components/schemas/StepCompleted"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/restart:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: restartRun
      summary: Restart from a journal position, as a new run with the same workflow ID
      description: With `dryRun=true`, `restart` in the response lists what would be kept and what would be executed again.
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                position:
                  type: [integer, "null"]
                  minimum: 0
                  description: |
                    The last position of the main branch to keep; 0 restarts from the beginning. Defaults to the position before the last
                    unhandled failure, or before its saga. If that is not clearly safe, the response has a `warning` or the status 400.
                dropSignals:
                  type: [boolean, "null"]
                  description: Do not redeliver signals and updates that the run received after the position
      responses:
        "200":
          description: The workflow continues as a new run
          content: {application/json: {schema: {$ref: "#/components/schemas/Restarted"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/replicas/retry:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: retryReplicas
      summary: Retry blocked replicas by replaying the journal
      parameters:
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Node"}
      responses:
        "200":
          description: The replicas afterwards
          content: {application/json: {schema: {$ref: "#/components/schemas/ReplicaList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/replicas/skip:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: skipReplicas
      summary: Skip a blocked shadow replica until the run ends
      description: Rejected for the run's owner.
      parameters:
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Node"}
      responses:
        "200":
          description: The replicas afterwards
          content: {application/json: {schema: {$ref: "#/components/schemas/ReplicaList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches:
    get:
      tags: [batches]
      operationId: listBatches
      summary: The latest batches of this console, newest first
      responses:
        "200":
          description: At most 20. A node's console stores them in the node's data directory
          content: {application/json: {schema: {$ref: "#/components/schemas/BatchList"}}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      tags: [batches]
      operationId: startBatch
      summary: Apply one action to many runs
      description: |
        Send `dryRun=true` first: `total` is the number of runs, and `asOf` is when they were counted. Send `asOf` back to
        the same console with the same filter, to affect only the counted runs that still match. Without it, `CANCEL`, `TERMINATE`, `RESTART` and `FAIL_STEP` refuse an empty string
        as any condition except `release`. Only the newest run of a workflow ID is affected, and the action is rejected if another run
        replaces it in the meantime. A batch has at most 100,000 runs, and two batches can run concurrently.
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/BatchStart"}}}
      responses:
        "200":
          description: What it would do (`dryRun`)
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        "202":
          description: The batch has started; `Location` has its path
          headers: {Location: {schema: {type: string}}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches/{batch}:
    parameters: [{$ref: "#/components/parameters/batch"}]
    get:
      tags: [batches]
      operationId: getBatch
      summary: Get a batch's progress
      parameters:
        - {name: stillFailing, in: query, description: "Also count the retried runs that still fail, which searches the index", schema: {type: boolean}}
      responses:
        "200":
          description: Its counts
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      tags: [batches]
      operationId: stopBatch
      summary: Stop a batch; completed actions are not undone
      responses:
        "200":
          description: The batch's progress when it stopped
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches/{batch}/continue:
    parameters: [{$ref: "#/components/parameters/batch"}]
    post:
      tags: [batches]
      operationId: continueBatch
      summary: Resume a batch with its remaining runs
      description: |
        Use this after the batch or its console was stopped. Requests with an unknown outcome are retried with the same key, so each is applied once.
      parameters: [{$ref: "#/components/parameters/dryRun"}]
      responses:
        "200":
          description: The batch's progress (`dryRun`)
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        "202":
          description: The batch has resumed
          headers: {Location: {schema: {type: string}}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches/{batch}/outcomes:
    parameters: [{$ref: "#/components/parameters/batch"}]
    get:
      tags: [batches]
      operationId: listOutcomes
      summary: List the outcome for each run of a batch
      parameters:
        - name: outcome
          in: query
          description: Only runs with this outcome
          schema: {type: string, enum: [DONE, REFUSED, UNKNOWN, SKIPPED, WAITING]}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/pageToken"}
      responses:
        "200":
          description: In the batch's order
          content:
            application/json: {schema: {$ref: "#/components/schemas/OutcomePage"}}
            application/x-ndjson: {schema: {$ref: "#/components/schemas/Outcome"}}
        default: {$ref: "#/components/responses/Problem"}

  /schedules:
    get:
      tags: [schedules]
      operationId: listSchedules
      summary: All schedules, by id
      parameters: [{$ref: "#/components/parameters/upcoming"}]
      responses:
        "200":
          description: Without their inputs
          content: {application/json: {schema: {$ref: "#/components/schemas/ScheduleList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /schedules/{schedule}:
    parameters: [{$ref: "#/components/parameters/schedule"}]
    get:
      tags: [schedules]
      operationId: getSchedule
      summary: Get a schedule with its next due times
      parameters:
        - {$ref: "#/components/parameters/upcoming"}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: Its committed state
          content: {application/json: {schema: {$ref: "#/components/schemas/Schedule"}}}
        default: {$ref: "#/components/responses/Problem"}
    put:
      tags: [schedules]
      operationId: createSchedule
      summary: Create a schedule
      description: An identical schedule is left unchanged. A different schedule with this ID is rejected unless the request asks to replace it.
      parameters:
        - {$ref: "#/components/parameters/dryRun"}
        - {$ref: "#/components/parameters/revision"}
        - name: replace
          in: query
          description: Replace an existing schedule with this ID. Its paused state and counters are kept
          schema: {type: boolean, default: false}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ScheduleStart"}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      tags: [schedules]
      operationId: deleteSchedule
      summary: Delete a schedule; its open runs continue
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /schedules/{schedule}/pause:
    parameters: [{$ref: "#/components/parameters/schedule"}]
    post:
      tags: [schedules]
      operationId: pauseSchedule
      summary: Pause a schedule
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /schedules/{schedule}/resume:
    parameters: [{$ref: "#/components/parameters/schedule"}]
    post:
      tags: [schedules]
      operationId: resumeSchedule
      summary: Resume a schedule; times missed while it was paused are skipped
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /schedules/{schedule}/trigger:
    parameters: [{$ref: "#/components/parameters/schedule"}]
    post:
      tags: [schedules]
      operationId: triggerSchedule
      summary: Start a run now, in addition to the schedule's times
      parameters: [{$ref: "#/components/parameters/idempotencyKey"}, {$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /schedules/{schedule}/backfill:
    parameters: [{$ref: "#/components/parameters/schedule"}]
    post:
      tags: [schedules]
      operationId: backfillSchedule
      summary: Backfill runs for the past due times in a range that have no run
      description: At most 1000 due times. With `dryRun=true`, `times` in the response lists them.
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from, before]
              properties:
                from: {type: string, format: date-time, description: "The start of the range, inclusive"}
                before: {type: string, format: date-time, description: "The end of the range, exclusive"}
                confirm: {type: boolean, description: "Accepts that runs which have expired are executed again. Without it, such a range is refused"}
      responses:
        "200":
          description: The runs were started
          content: {application/json: {schema: {$ref: "#/components/schemas/Backfilled"}}}
        default: {$ref: "#/components/responses/Problem"}

  /queues:
    get:
      tags: [queues]
      operationId: listQueues
      summary: All queues, by name
      responses:
        "200":
          description: Without permit holders and waiters
          content: {application/json: {schema: {$ref: "#/components/schemas/QueueList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}:
    parameters: [{$ref: "#/components/parameters/queue"}]
    get:
      tags: [queues]
      operationId: getQueue
      summary: Get a queue with up to 100 permit holders and 100 waiters
      parameters:
        - {name: after, in: query, description: "The `cursor` of a permit holder or waiter, after which its list continues", schema: {type: string}}
      responses:
        "200":
          description: Its committed state
          content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}
        default: {$ref: "#/components/responses/Problem"}
    put:
      tags: [queues]
      operationId: putQueue
      summary: Create a queue or change its limits, with immediate effect
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/QueueLimits"}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      tags: [queues]
      operationId: deleteQueue
      summary: Delete a queue that has no waiters; running work continues
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/pause:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: pauseQueue
      summary: Pause a queue, which stops dispatching but still accepts new work
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/resume:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: resumeQueue
      summary: Resume a paused or draining queue
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/drain:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: drainQueue
      summary: Drain a queue, which rejects new work but still dispatches queued work
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/purge:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: purgeQueue
      summary: Terminate all queued runs
      description: |
        A dry run returns `total` and `preview`. With more than 10,000 entries, it requires that the queue is draining.
      parameters:
        - {name: preview, in: query, description: "From a dry run: terminates only the counted runs that are still queued. It replaces `revision`", schema: {type: string}}
        - {$ref: "#/components/parameters/dryRun"}
        - {$ref: "#/components/parameters/queueRevision"}
        - {$ref: "#/components/parameters/idempotencyKey"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /tasks:
    get:
      tags: [tasks]
      operationId: listTasks
      summary: Open tasks and connected workers, summed over the nodes
      parameters:
        - {name: task, in: query, description: "Only this task and its workers", schema: {type: string}}
      responses:
        "200":
          description: The counts omit the nodes in `unresponsiveNodes`
          content: {application/json: {schema: {$ref: "#/components/schemas/TaskList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /tasks/take:
    post:
      tags: [tasks]
      operationId: takeTasks
      parameters: [{$ref: "#/components/parameters/values"}]
      summary: Wait for tasks and lease them
      description: |
        A long poll. Nothing is leased after the caller has disconnected. The lease starts before the response is sent, so
        a worker that has waited should send a heartbeat before it starts a task.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/TakeRequest"}}}
      responses:
        "200":
          description: The executions; none if no task arrived in time
          content: {application/json: {schema: {$ref: "#/components/schemas/Taken"}}}
        default: {$ref: "#/components/responses/Problem"}

  /tasks/{execution}/heartbeat:
    parameters: [{$ref: "#/components/parameters/execution"}]
    post:
      tags: [tasks]
      operationId: sendHeartbeat
      parameters: [{$ref: "#/components/parameters/values"}]
      summary: Renew an execution's lease, and optionally report progress
      description: |
        Status 410 means that the worker must stop the task.
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/Heartbeat"}}}
      responses:
        "200": {$ref: "#/components/responses/Accepted"}
        default: {$ref: "#/components/responses/Problem"}

  /tasks/{execution}/result:
    parameters: [{$ref: "#/components/parameters/execution"}]
    post:
      tags: [tasks]
      operationId: sendResult
      parameters: [{$ref: "#/components/parameters/values"}]
      summary: End an execution with a value or a failure
      description: |
        The first result wins, and sending it again is safe. The result of a task that ran for more than about a second is
        accepted only once it is committed: repeat it after status 503.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/TaskResult"}}}
      responses:
        "200": {$ref: "#/components/responses/Accepted"}
        default: {$ref: "#/components/responses/Problem"}

  /tasks/{execution}/release:
    parameters: [{$ref: "#/components/parameters/execution"}]
    post:
      tags: [tasks]
      operationId: releaseExecution
      summary: Return an execution that was never started
      description: |
        Another worker receives the task in the same attempt. Never release a task whose code has started.
        With a `failure`, the worker declines an input that it cannot decode. The attempt fails with it once every connected
        worker has declined.
      requestBody:
        content: {application/json: {schema: {$ref: "#/components/schemas/TaskRelease"}}}
      responses:
        "200": {$ref: "#/components/responses/Accepted"}
        default: {$ref: "#/components/responses/Problem"}

  /completions/{token}:
    parameters:
      - {name: token, in: path, required: true, description: "The value of `Completion.token()`", schema: {type: string}}
    post:
      tags: [tasks]
      operationId: sendCompletion
      parameters: [{$ref: "#/components/parameters/values"}]
      summary: Respond to a completion that a workflow waits for
      description: |
        The response is committed when this returns. The first response wins: the same one again succeeds, and a different
        one is rejected with `ID_IN_USE`. If the token's run has ended or continued as new, the code is `RUN_ENDED`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/CompletionResponse"}}}
      responses:
        "200": {$ref: "#/components/responses/Accepted"}
        default: {$ref: "#/components/responses/Problem"}

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: "A token configured for the console"}
    certificate: {type: mutualTLS, description: "A client certificate signed by the cluster's certificate authority"}

  parameters:
    includeExport:
      name: includeExport
      in: query
      description: If the cluster no longer has the run, read it from the PostgreSQL export
      schema: {type: boolean, default: false}
    execution: {name: execution, in: path, required: true, description: "The `id` of an execution", schema: {type: string}}
    id:
      name: id
      in: path
      required: true
      description: The workflow ID, percent-encoded
      schema: {type: string, minLength: 1, maxLength: 256}
    name:
      name: name
      in: path
      required: true
      description: The name used in the workflow code, percent-encoded
      schema: {type: string, minLength: 1}
    batch:
      name: batch
      in: path
      required: true
      schema: {type: string}
    schedule:
      name: schedule
      in: path
      required: true
      description: The schedule's id, percent-encoded
      schema: {type: string, minLength: 1, maxLength: 200}
    queue:
      name: queue
      in: path
      required: true
      description: The queue's name, percent-encoded
      schema: {type: string, minLength: 1, maxLength: 100}
    run:
      name: run
      in: query
      description: The number of an earlier run of this workflow ID; defaults to the newest run
      schema: {type: integer, format: int64, minimum: 1}
    meantRun:
      name: run
      in: query
      description: |
        The number of the intended run, such as the one that an operator has inspected. If the workflow was restarted or its ID reused
        since, the request is rejected with `RUN_ENDED`. A run that continued as new counts as the same run, except for a restart
        from one of its positions.
      schema: {type: integer, format: int64, minimum: 1}
    type:
      name: type
      in: query
      description: Only runs of this type
      schema: {type: string}
    status:
      name: status
      in: query
      description: Only runs with this status; may be repeated
      schema: {type: array, items: {$ref: "#/components/schemas/Status"}}
      explode: true
    idPrefix:
      name: idPrefix
      in: query
      description: Only runs whose ID starts with this prefix
      schema: {type: string}
    text:
      name: text
      in: query
      description: Only runs whose ID or a searchable value contains this string, ignoring case. A space at either end stands for a word boundary
      schema: {type: string}
    failure:
      name: failure
      in: query
      description: |
        Only runs that ended without a result and whose error, cancellation reason or termination reason contains this string. Case
        is ignored, and the exception class may have its package. A number matches only the same number, and `#` matches any number or hexadecimal ID.
      schema: {type: string}
    startedFrom:
      name: startedFrom
      in: query
      description: Only runs started at or after this time
      schema: {type: string, format: date-time}
    startedBefore:
      name: startedBefore
      in: query
      description: Only runs started before this time
      schema: {type: string, format: date-time}
    endedFrom:
      name: endedFrom
      in: query
      description: Only runs that ended at or after this time
      schema: {type: string, format: date-time}
    endedBefore:
      name: endedBefore
      in: query
      description: Only runs that ended before this time
      schema: {type: string, format: date-time}
    parent:
      name: parent
      in: query
      description: Only children of the run with this id
      schema: {type: string}
    stuckSeconds:
      name: stuckSeconds
      in: query
      description: Only open runs that have been stuck for at least this many seconds, in a side effect, in their code, in a queue deadlock or on a missing queue
      schema: {type: integer, minimum: 0}
    diverged:
      name: diverged
      in: query
      description: Only runs whose code diverged from the journal on some node, now or earlier
      schema: {type: boolean, default: false}
    newest:
      name: newest
      in: query
      description: |
        Only the newest run of each workflow ID. Without this, the list also includes runs that were restarted or
        continued as new.
      schema: {type: boolean, default: false}
    where:
      name: where
      in: query
      description: |
        Only runs whose replicated variable or searchable value satisfies a comparison such as `cents>=1000`. Also `=`, `!=`, `<`, `<=`, `>`. A value
        needs no quotes, and is read as the kind of value that the run has. One that cannot be compared is refused with 400.
        May be repeated up to 16 times. A name that no type declares searchable requires a scan of
        the runs; otherwise only runs of the declaring types are searched.
      schema: {type: array, maxItems: 16, items: {type: string}}
      explode: true
    changed:
      name: changed
      in: query
      description: |
        Only open runs that took the new code path at the version marker `changed("…")` with this ID. While any exist, the call must
        stay in the code
      schema: {type: string}
    unchanged:
      name: unchanged
      in: query
      description: |
        Only open runs that passed the position of the version marker `changed("…")` before it was added, or for which that is unknown. While any
        exist, the old code path must stay. Each run's journal is replayed to decide this, so a page may have few or no runs
        and still a `nextPageToken`. Rejected if a node's code has not reached this marker since that node started.
      schema: {type: string}
    release:
      name: release
      in: query
      description: |
        Only runs that were ended by this release of the service. A node reads its release from the jar that contains the workflow
        class: its `Implementation-Version`, the version in its Maven metadata or file name, or otherwise `code` with a hash.
      schema: {type: string}
    limit:
      name: limit
      in: query
      description: The maximum number of entries per page
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    pageToken:
      name: pageToken
      in: query
      description: "The `nextPageToken` of the previous page"
      schema: {type: string}
    upcoming:
      name: upcoming
      in: query
      description: How many upcoming due times to return
      schema: {type: integer, minimum: 0, maximum: 100, default: 5}
    values:
      name: values
      in: query
      description: Whether values are embedded as JSON or as `ValueText`
      schema: {type: string, enum: [json, text], default: json}
    valueChars:
      name: valueChars
      in: query
      description: With `values=text`, the maximum number of characters per value; `length` is the full length
      schema: {type: integer, minimum: 0, maximum: 2000000, default: 2000000}
    revision:
      name: revision
      in: query
      description: Apply only if the schedule still has this revision. A request that starts runs also requires that no other run was started since
      schema: {type: string}
    queueRevision:
      name: revision
      in: query
      description: Apply only if the queue still has this revision; `none` if the queue did not exist
      schema: {type: string}
    dryRun:
      name: dryRun
      in: query
      description: Change nothing, and report what would be done
      schema: {type: boolean, default: false}
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        A key is applied once per workflow ID (for a batch: per console; for a trigger: per schedule), even if the request is retried minutes later. Reusing a key with
        another action or value is rejected with `ID_IN_USE` and has no effect. At most 256 bytes.
      schema: {type: string, minLength: 1, maxLength: 256}

  requestBodies:
    Value:
      description: Any JSON value; an empty body means `null`
      required: false
      content: {application/json: {schema: {}}}
    Reason:
      required: false
      content:
        application/json:
          schema:
            type: object
            properties:
              reason: {type: string, maxLength: 10000, description: "Kept with the run"}
    Node:
      required: false
      content:
        application/json:
          schema:
            type: object
            properties:
              node: {type: string, description: "Only the replica on this node; defaults to all blocked replicas"}

  responses:
    Done:
      description: Committed, or what would be done (`dryRun`)
      content: {application/json: {schema: {$ref: "#/components/schemas/Done"}}}
    Answered:
      description: The result of the query or update
      content: {application/json: {schema: {$ref: "#/components/schemas/Answered"}}}
    Accepted:
      description: The report was accepted
      content: {application/json: {schema: {type: object, required: [accepted], properties: {accepted: {type: boolean}}}}}
    Problem:
      description: |
        | status | `code` |
        |--:|---|
        | 400 | `BAD_REQUEST`, `LIMIT_EXCEEDED` |
        | 401 | `UNAUTHENTICATED` |
        | 403 | `FORBIDDEN`: the caller's role does not allow it, or the request is cross-origin |
        | 421 | `FORBIDDEN`: the request's host name is not allowed |
        | 404 | `NOT_FOUND`, `UNKNOWN_WORKFLOW`, `UNKNOWN_TYPE` |
        | 405, 406, 413, 415 | `BAD_REQUEST` |
        | 409 | `ID_IN_USE`, `RUN_ENDED` |
        | 409 | `UNKNOWN_PREVIEW`: this console has no dry run with that `asOf` and filter; send a new one |
        | 409 | `DUPLICATE_RESULT`: the execution already has a result, and this one was ignored |
        | 410 | `EXECUTION_GONE`: the execution has ended; stop the task |
        | 410 | `STOP_REQUESTED`: the lease was renewed; stop the task, keep sending heartbeats, and then send its result or failure |
        | 413, 422 | `RESULT_TOO_LARGE`: the task has failed. `RESULT_MALFORMED`: the result blocks its run. Neither is retried |
        | 422 | `UPDATE_REFUSED` |
        | 429, 503 | `OVERLOADED`, `NO_LEADER`, `UNAVAILABLE`: not applied; retry |
        | 500 | `FAILED`: a defect, see the console's log |
        | 504 | `OUTCOME_UNKNOWN`: may have been applied; retry with the same `Idempotency-Key` |
      headers:
        Retry-After: {description: "Seconds to wait before retrying, if the request is retryable", schema: {type: integer}}
      content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}

  schemas:
    Problem:
      type: object
      required: [type, title, status, detail, code, retryable]
      properties:
        type: {type: string, description: "`about:blank`"}
        title: {type: string}
        status: {type: integer}
        detail: {type: string, description: "What happened, to what, and what to do"}
        code: {type: string}
        retryable: {type: boolean, description: "True if the request was not applied and may succeed later"}
        idempotencyKey: {type: string, description: "The key to retry with if the outcome is unknown"}

    Value:
      description: JSON of a workflow; with `values=text` a `ValueText`

    ValueText:
      type: object
      required: [text, length]
      properties:
        text: {type: string, description: "The value's original JSON, possibly truncated"}
        length: {type: integer, description: "The full length in characters; longer than `text` if that was truncated"}

    Status:
      type: string
      enum: [RUNNING, COMPLETED, FAILED, CANCELLED, TERMINATED, TIMED_OUT, CONTINUED_AS_NEW]

    TaskList:
      type: object
      required: [demand, tasks, workers, unresponsiveNodes]
      properties:
        demand: {type: integer, format: int64, description: "The sum of `demand` over `tasks`, for autoscalers"}
        tasks:
          type: array
          items:
            type: object
            required: [task, waiting, running, demand, workers, oldestAgeMs, oldestWorkflow]
            properties:
              task: {type: string}
              waiting: {type: integer, description: "Tasks that wait for a worker; not those that wait for a queue permit or a retry"}
              running: {type: integer, description: "Tasks that are leased to workers"}
              demand: {type: integer, format: int64, description: "Waiting plus running tasks"}
              workers: {type: integer, description: "Connected workers that handle this task"}
              oldestAgeMs: {type: integer, format: int64, description: "The age of the oldest waiting task; 0 if none waits"}
              oldestWorkflow: {type: [string, "null"], description: "The workflow ID of that task"}
        workers:
          type: array
          items:
            type: object
            required: [worker, tasks, running, lastSeenMs]
            properties:
              worker: {type: string}
              tasks: {type: array, items: {type: string}}
              running: {type: integer, description: "Leased executions, plus handlers that have not returned since theirs ended"}
              lastSeenMs: {type: integer, format: int64, description: "The time since its last request"}
        unresponsiveNodes: {type: array, items: {type: string}, description: "Nodes that did not respond"}

    TakeRequest:
      type: object
      required: [worker, tasks]
      properties:
        worker: {type: string, description: "The name of this process: 1 to 128 ASCII letters, digits, dots, underscores and dashes"}
        tasks: {type: array, minItems: 1, maxItems: 256, items: {type: string}, description: "The names of the tasks that it handles"}
        max: {type: integer, minimum: 0, maximum: 1000, default: 1, description: "The worker's free capacity. 0 needs `abandoned`, and returns immediately"}
        abandoned: {type: integer, minimum: 0, description: "Handlers that still run although their executions have ended. They are listed as running for 15 s"}
        hung: {type: boolean, default: false, description: "Whether the `abandoned` handlers occupy all capacity. The worker then does not count for its tasks"}
        leaseMs: {type: integer, minimum: 1000, maximum: 600000, default: 10000, description: "How long the node waits for each heartbeat"}
        waitMs: {type: integer, minimum: 0, maximum: 30000, default: 20000, description: "How long to wait for a task"}

    Taken:
      type: object
      required: [executions]
      properties:
        executions: {type: array, items: {$ref: "#/components/schemas/Execution"}}

    Execution:
      type: object
      description: One attempt of a task, leased to one worker
      required: [id, task, input, workflow, workflowType, attempt, idempotencyKey, operationKey, fencingToken, headers, leaseMs]
      properties:
        id: {type: string, description: "Identifies the execution at every console of the cluster"}
        task: {type: string}
        input: {description: "Any JSON value"}
        progress: {description: "The latest progress of an earlier attempt; absent if there is none"}
        workflow: {type: string, description: "The workflow ID"}
        workflowType: {type: string}
        attempt: {type: integer, description: "Starts at 1"}
        idempotencyKey: {type: string, description: "The key to send to a service. All attempts of an at-least-once task share it"}
        operationKey: {type: string, description: "The same for all attempts of the task"}
        fencingToken: {type: integer, format: int64, description: "Increases when the workflow moves to another owner"}
        headers: {type: object, additionalProperties: {type: string}}
        leaseMs: {type: integer}

    Heartbeat:
      type: object
      properties:
        progress: {description: "Any JSON value but null. A later attempt receives it, and it resets the task's heartbeat timeout"}

    TaskResult:
      type: object
      description: Exactly one of `value` and `failure`
      properties:
        value: {description: "JSON for the task's result type; null for a task without a result"}
        failure:
          type: object
          required: [type]
          properties:
            type: {type: string, description: "The failure type that the workflow sees, such as an exception's class name"}
            message: {type: string}
            retryable: {type: boolean, default: true, description: "False fails the task regardless of its retry policy"}
            retryAfterMs: {type: integer, format: int64, minimum: 0, description: "The minimum delay before the next attempt"}
            timedOut:
              type: boolean
              default: false
              description: |
                True if a call timed out and may still take effect. The failure is recorded as `java.util.concurrent.TimeoutException`,
                and the outcome of an at-most-once task is unknown. Cannot be combined with `retryAfterMs`.
            fields: {type: object, additionalProperties: true, description: "Further details, by name"}
            stack: {type: array, items: {type: string}, description: "Stack frames, innermost first. The first 12 are kept, and are never encrypted"}

    TaskRelease:
      type: object
      properties:
        failure:
          type: object
          description: Why the worker cannot decode the input
          required: [type]
          properties:
            type: {type: string}
            message: {type: string}

    CompletionResponse:
      type: object
      description: Exactly one of `value` and `failure`
      properties:
        value: {description: "JSON for the completion's result type"}
        failure:
          type: object
          required: [message]
          properties:
            message: {type: string}

    Session:
      type: object
      required: [user, role, cluster, version]
      properties:
        user: {type: string, description: "The caller's name in the log: a certificate's or token's name, or `loopback`"}
        role: {type: string, enum: [operator, reader]}
        roles: {type: array, items: {type: string}, description: "All roles of the caller, such as `starter` and `reader`"}
        cluster: {type: string}
        version: {type: string, description: "Raftoral's release"}
        node: {type: [string, "null"], description: "The node that serves this console; null for `raftoral console`"}
        peers: {type: string, description: "The cluster's nodes, as `RAFTORAL_PEERS` for the commands shown in responses"}

    Cluster:
      type: object
      required: [cluster, leader, term, nodes]
      properties:
        cluster: {type: string}
        leader: {type: [string, "null"]}
        term: {type: integer, format: int64}
        nodes: {type: array, items: {$ref: "#/components/schemas/Node"}}
        impaired:
          type: array
          description: "The running nodes that are slow, failing or drained"
          items:
            type: object
            required: [node, state, cause, message]
            properties:
              node: {type: string}
              state: {type: string, description: "`suspect`, `aside`, `probation` or `drained`"}
              cause: {type: string, description: "`disk`, `latency`, `effects`, `replication` or `operator`"}
              message: {type: string}

    Node:
      type: object
      required: [node, address, reachable, role, term, leader, active, commitIndex, appliedIndex, lag, openRuns, endedRuns, blockedRuns, warnings]
      properties:
        node: {type: string}
        address: {type: string}
        reachable: {type: boolean, description: "If false, all fields but the name and address are empty"}
        role: {type: string, description: "`leader`, `follower` or `candidate`"}
        term: {type: integer, format: int64}
        leader: {type: [string, "null"], description: "The leader that this node follows"}
        active: {type: boolean, description: "Whether the node is the leader and ready to serve"}
        share: {type: number, description: "The fraction of workflows that the node owns, from 0 to 1. Unless ownership is distributed, the leader owns all"}
        commitIndex: {type: integer, format: int64}
        appliedIndex: {type: integer, format: int64}
        lag: {type: integer, format: int64, description: "How many entries the node is behind the highest commit index of any node"}
        digestIndex: {type: integer, format: int64}
        stateDigest: {type: string, description: "Equal on all nodes at equal `digestIndex`"}
        openRuns: {type: integer, format: int64}
        endedRuns: {type: integer, format: int64}
        blockedRuns: {type: integer, format: int64, description: "Runs whose replica is blocked on this node"}
        freeDiskBytes: {type: [integer, "null"], format: int64}
        clockAheadMs: {type: [integer, "null"], format: int64, description: "The node's clock offset from the median of all nodes, if known"}
        console: {type: [string, "null"], description: "The URL of the node's console, if it is reachable from other machines"}
        format: {type: [integer, "null"], description: "The format of log and state. From format 3, actions can specify the intended `run`"}
        labels: {type: array, items: {type: string}, description: "The node's `--label` values, sorted. Types that require a label run only on nodes that have it"}
        build:
          type: [object, "null"]
          description: "The node's build and the result of its replay check. Null for unreachable nodes and releases before 0.4.0"
          required: [id, replayCheck, gated, checkedRuns, totalRuns, inconclusiveRuns, blockedRuns, regressions, pendingMarkers]
          properties:
            id: {type: string, description: "A hash of the registered workflow code"}
            replayCheck: {type: string, description: "`skipped`, `checking`, `passed`, `failed` or `accepted`"}
            gated: {type: boolean, description: "Whether the check keeps work away from the node"}
            checkedRuns: {type: integer, format: int64}
            totalRuns: {type: integer, format: int64}
            inconclusiveRuns: {type: integer, format: int64}
            blockedRuns: {type: integer, format: int64, description: "Runs that the build cannot replay"}
            regressions: {type: integer, format: int64, description: "Blocked runs that a node with another build can replay"}
            pendingMarkers:
              type: array
              description: "Version markers that are inactive because some members lack them"
              items:
                type: object
                required: [type, version, changeId, waitingFor]
                properties:
                  type: {type: string}
                  version: {type: integer}
                  changeId: {type: string}
                  waitingFor: {type: array, items: {type: string}}
        warnings: {type: array, items: {type: string}, description: "Problems that need an operator's attention"}

    Statistics:
      type: object
      required: [total, open, counts, troubled, index]
      properties:
        total: {type: integer, format: int64}
        open: {type: integer, format: int64}
        counts:
          type: array
          items:
            type: object
            required: [type, status, runs]
            properties:
              type: {type: string}
              status: {$ref: "#/components/schemas/Status"}
              runs: {type: integer, format: int64}
        workflows:
          description: The same counts for only the newest run of each workflow ID, which excludes restarted runs
          type: array
          items:
            type: object
            required: [type, status, runs]
            properties:
              type: {type: string}
              status: {$ref: "#/components/schemas/Status"}
              runs: {type: integer, format: int64}
        troubled: {type: integer, format: int64, description: "Open runs that are making no progress"}
        oldestStuck:
          description: The run that has been stuck longest
          oneOf: [{$ref: "#/components/schemas/Trouble"}, {type: "null"}]
        failedLately: {type: integer, format: int64, description: "Workflows that failed or timed out within the last hour and still have that status"}
        failures: {type: array, items: {$ref: "#/components/schemas/FailureCount"}, description: "Their errors, most frequent first, at most 5"}
        attention:
          type: object
          required: [waiting, unsettled, latestUnsettled]
          properties:
            failing: {type: array, items: {$ref: "#/components/schemas/FailingGroup"}, description: "As `/failing-steps`; empty while that is refused"}
            waiting:
              description: The runs that wait for an operator, by step
              type: array
              items: {type: object, required: [step, runs], properties: {step: {type: string}, runs: {type: integer, format: int64}}}
            unsettled: {type: integer, format: int64, description: "Runs with an unknown outcome, an incomplete compensation or an overdue cleanup that are open, or finished within three days"}
            latestUnsettled:
              description: At most 5 of those
              type: array
              items: {type: object, required: [workflow, run], properties: {workflow: {type: string}, run: {type: integer, format: int64}, warnings: {$ref: "#/components/schemas/RunWarnings"}}}
        index: {$ref: "#/components/schemas/IndexState"}

    FailingGroup:
      type: object
      description: Failing steps with one workflow type, name and exception class. The oldest is the sample.
      required: [type, step, failureType, count, waiting, polling, since, where, sampleWorkflow, sampleMessage, sampleAttempt]
      properties:
        type: {type: string}
        step: {type: string}
        failureType: {type: string, description: "A `RetryLaterException` counts as its cause"}
        count: {type: integer, format: int64}
        waiting: {type: integer, format: int64, description: "The steps that wait for an operator"}
        polling: {type: integer, format: int64, description: "The other steps that last threw `RetryLaterException`"}
        since: {type: string, format: date-time}
        where: {type: string, description: "With `type`, selects the group's runs in a list or a batch"}
        sampleWorkflow: {type: string}
        sampleMessage: {type: string}
        sampleAttempt: {type: integer, description: "The last failed attempt; 0 if it is unknown"}
        maxAttempts: {type: [integer, "null"], description: "The attempt after which the sample fails or waits for an operator"}
        messages:
          type: array
          description: |
            The five most frequent messages, except encrypted ones. Only a sample of a large group is read, so the counts may add up to less
            than the group's.
          items:
            type: object
            required: [text, count, where]
            properties:
              text: {type: string, description: "If the group has more than five messages, `#` replaces IDs and all numbers except HTTP error statuses"}
              count: {type: integer, format: int64}
              where: {type: array, items: {type: string}, description: "With `type`, selects the runs that have this message"}

    RunWarnings:
      type: array
      items:
        type: object
        required: [kind, message, count]
        properties: {kind: {type: string}, message: {type: string}, count: {type: integer}}

    Trouble:
      type: object
      required: [workflow, type, since, message]
      properties:
        workflow: {type: string}
        type: {type: string}
        since: {type: string, format: date-time}
        message: {type: string}
        activity: {$ref: "#/components/schemas/Doing"}

    FailureCount:
      type: object
      required: [failure, runs]
      properties:
        failure: {type: string, description: "A value for the `failure` parameter; numbers are replaced by `#`"}
        runs: {type: integer, format: int64}

    IndexState:
      type: object
      description: The search index on the responding node. Lists are incomplete while it is being built.
      required: [ready, indexed]
      properties:
        ready: {type: boolean}
        indexed: {type: integer, format: int64, description: "The number of indexed runs"}
        omitted: {type: integer, format: int64, description: "Older runs omitted to stay within the index's heap budget; 0 if none of them could match"}
        completeSince: {type: [string, "null"], format: date-time, description: "With omitted runs: every run that started at or after this time is indexed"}

    Activity:
      type: object
      description: Counts by the responding node's clock. Counts from before the node started are 0.
      required: [from, stepSeconds, starts, ends, failures, effects]
      properties:
        from: {type: string, format: date-time, description: "The start of the first time bucket"}
        since: {type: string, format: date-time, description: "When this node started counting"}
        stepSeconds: {type: integer}
        starts: {type: array, items: {type: integer, format: int64}}
        ends: {type: array, items: {type: integer, format: int64}, description: "Runs that ended, including failures"}
        failures: {type: array, items: {type: integer, format: int64}, description: "Runs that failed or timed out"}
        effects: {type: array, items: {type: integer, format: int64}, description: "Side effects that were recorded"}

    Run:
      type: object
      required: [workflow, run, type, version, status, startedAt, endedAt, checkpoints]
      properties:
        workflow: {type: string, description: "The workflow ID"}
        run: {type: integer, format: int64, description: "The run number, unique in the cluster"}
        type: {type: string}
        version: {type: integer}
        status: {$ref: "#/components/schemas/Status"}
        startedAt: {type: string, format: date-time}
        endedAt: {type: [string, "null"], format: date-time}
        checkpoints: {type: integer, format: int64, description: "Positions in its journal"}
        parent: {type: [string, "null"], description: "Id of the run that started it as a child"}
        activity:
          description: The current activity of an open run; with several branches, the most informative one
          oneOf: [{$ref: "#/components/schemas/Doing"}, {type: "null"}]
        successor: {type: [integer, "null"], format: int64, description: "The number of the run that replaced this one; null for the newest run of a workflow ID"}
        error: {type: [string, "null"], description: "Why the run ended without a result: the exception's class and message, or the cancellation or termination reason"}
        values:
          description: In lists, the run's searchable values by name; strings, numbers and booleans
          type: [object, "null"]
          additionalProperties: true

    RunPage:
      type: object
      required: [runs, nextPageToken]
      properties:
        runs: {type: array, items: {$ref: "#/components/schemas/Run"}}
        warnings:
          description: With a condition on `#attention`, the warnings of the page's first 100 runs, by run number
          type: object
          additionalProperties: {$ref: "#/components/schemas/RunWarnings"}
        nextPageToken: {type: [string, "null"], description: "Null on the last page"}
        total: {type: [integer, "null"], format: int64, description: "The total number of matches; null if it is unknown or would require a scan"}
        examined: {type: integer, format: int64, description: "With `where`: how many runs were scanned for this page"}
        index: {$ref: "#/components/schemas/IndexState"}
        failures:
          description: The errors of matching runs that ended without a result, most frequent first, at most 50. Errors that differ only in numbers are grouped
          type: array
          items: {$ref: "#/components/schemas/FailureCount"}
        failuresTruncated: {type: boolean, description: "Whether `failures` may lack errors, because there are too many or `total` is unknown"}
        groupsTruncated: {type: boolean, description: "With `groupBy`, whether `groups` may lack groups, because there are too many or `total` is unknown"}
        groups:
          description: With `groupBy`, the count of each group, largest first, at most 1,000
          type: array
          items:
            type: object
            required: [value, runs, open, failed]
            properties:
              value: {type: string, description: "Empty for runs without one"}
              runs: {type: integer, format: int64}
              open: {type: integer, format: int64}
              failed: {type: integer, format: int64, description: "Failed or timed out"}
              tookMs: {type: [integer, "null"], format: int64, description: "The average duration of completed runs"}
        command: {type: string, description: "The equivalent `raftoral` command, if there is one"}

    Failure:
      type: object
      required: [type, message, trace]
      properties:
        type: {type: string, description: "Class of the exception"}
        message: {type: [string, "null"]}
        trace: {type: [string, "null"], description: "The stack trace, including causes"}
        fields: {type: object, additionalProperties: true, description: "The exception's own fields by name, as values. Only a result and the end of a watch have them"}

    RunDetail:
      allOf:
        - {$ref: "#/components/schemas/Run"}
        - type: object
          required: [input, variables, doing]
          properties:
            warnings:
              type: array
              description: Problems that did not stop the run, such as a signal that it never handled. Absent if there are none
              items:
                type: object
                required: [kind, message, count]
                properties: {kind: {type: string}, message: {type: string}, count: {type: integer}}
            exported: {type: boolean, description: "Present if the run was read from the export. Such a run is read-only"}
            input: {$ref: "#/components/schemas/Value"}
            result: {$ref: "#/components/schemas/Value", description: "Only of a completed run"}
            failure: {oneOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]}
            problem: {type: [string, "null"], description: "What blocks the run on the responding node"}
            variables:
              type: array
              description: In the order of their first assignment
              items:
                type: object
                required: [name, value]
                properties:
                  name: {type: string}
                  value: {$ref: "#/components/schemas/Value"}
            doing:
              type: array
              description: The current activity of each branch
              items: {$ref: "#/components/schemas/Doing"}
            owner: {type: [string, "null"], description: "The node that owns the run and executes its side effects; null if the run has ended"}
            predecessor: {type: [integer, "null"], format: int64, description: "Number of the run that it continues"}
            headers: {type: object, additionalProperties: {type: string}, description: "The headers that the run was started with"}
            unreceived:
              type: array
              description: Names of pending signals and updates that the run has not received yet, oldest first
              items: {type: string}
            actions:
              type: array
              description: The latest 100 operator actions from consoles and commands, oldest first
              items:
                type: object
                required: [at, kind, about, by]
                properties:
                  at: {type: string, format: date-time}
                  kind: {type: string, description: "`signal`, `update`, `cancel`, `terminate`, `restart`, `retry-step` or `fail-step`"}
                  about: {type: string, description: "The name of the signal or update, or the reason; empty if there is none"}
                  by: {type: string, description: "The operator: a certificate's or token's name, or `loopback`"}
            divergences:
              type: array
              description: Nodes on which the run's code diverged from the journal, now or earlier
              items:
                type: object
                required: [node, at, message]
                properties:
                  node: {type: string}
                  at: {type: string, format: date-time}
                  message: {type: string}

    Doing:
      type: object
      required: [branch, kind, name]
      properties:
        branch: {type: string, description: "Empty for the main one"}
        kind:
          type: string
          description: |
            `effect`; `retry`, a failed side effect that will be retried; `timer`, `signal`, `child`, `condition`, `branches`, `queue`, `worker` and `memory`,
            which the run waits for; `throttled`, a step with too many calls in flight; `compute` and `code`, which it executes; `unrecorded`, a waiting step that may have begun before a failover;
            `cancelling`, a step for which the cancellation waits; or `blocked`
        name: {type: string}
        since: {type: [string, "null"], format: date-time}
        until: {type: [string, "null"], format: date-time, description: "When a timer or timeout ends the activity"}
        node: {type: [string, "null"]}
        attempt: {type: [integer, "null"]}
        lastError: {type: [string, "null"]}
        nextAttemptAt: {type: [string, "null"], format: date-time}
        failingSince: {type: [string, "null"], format: date-time, description: "When the first attempt began, if one has failed"}
        reportedAt: {type: [string, "null"], format: date-time, description: "When the effect reported progress last"}
        reported: {$ref: "#/components/schemas/Value", description: "The latest progress report, only when a single run is requested; a string if it is long"}

    RunChange:
      type: object
      required: [run]
      properties:
        run: {$ref: "#/components/schemas/Run"}
        doing: {type: array, items: {$ref: "#/components/schemas/Doing"}}

    Result:
      type: object
      required: [workflow, status]
      properties:
        workflow: {type: string}
        status: {$ref: "#/components/schemas/Status"}
        result: {$ref: "#/components/schemas/Value", description: "Only of a completed run"}
        failure: {oneOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]}

    ChangePage:
      type: object
      required: [changes, cursor, end]
      properties:
        changes:
          type: array
          items:
            type: object
            required: [value, cursor, restarted, copied]
            properties:
              value: {$ref: "#/components/schemas/Value"}
              cursor: {type: string, description: "Resumes after this change"}
              restarted: {type: boolean, description: "The run was restarted, and its values begin again with this one"}
              copied: {type: boolean, description: "A restart copied this assignment from the previous run"}
        cursor: {type: string, description: "For the next request; it may advance without changes"}
        end:
          description: How the run ended; null while changes may follow
          type: [object, "null"]
          required: [status]
          properties:
            status: {$ref: "#/components/schemas/Status"}
            failure: {oneOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]}

    JournalEntry:
      type: object
      required: [branch, position, time, term, kind, name, value]
      properties:
        branch: {type: string, description: "Empty for the main one; each fork adds `position.child.`"}
        position: {type: integer, format: int64}
        time: {type: string, format: date-time}
        term: {type: integer, format: int64, description: "The term of the leader that computed the entry"}
        kind: {type: string, description: "`assign`, `effect`, …"}
        name: {type: string, description: "Empty where there is none"}
        value: {$ref: "#/components/schemas/Value", description: "A failure's stack trace is a string"}
        key: {type: [string, "null"], description: "The idempotency key of a side effect's attempt; the first attempt's key identifies the side effect"}
        input: {$ref: "#/components/schemas/Value", description: "The side effect's arguments, if it records them; only on the first attempt"}
        worker: {type: string, description: "The worker that executed this attempt of a task"}

    JournalPage:
      type: object
      required: [entries, nextPageToken]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/JournalEntry"}}
        nextPageToken: {type: [string, "null"]}

    Timeline:
      type: object
      required: [from, to, bars, total]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time, description: "The run's end, or now"}
        bars: {type: array, items: {$ref: "#/components/schemas/Bar"}}
        total: {type: integer, description: "The total number of bars; more than `bars` if some were omitted"}
        ownerChanges:
          description: When each new owner recorded its first checkpoint, after a failover, a node restart or rebalancing. At most the latest 20, oldest first
          type: array
          items: {type: string, format: date-time}

    Bar:
      type: object
      required: [kind, name, branch, from, to, state]
      properties:
        kind: {type: string, enum: [effect, attempt, timer, signal, branch, child, other]}
        name: {type: string}
        branch: {type: string}
        position: {type: [integer, "null"], format: int64, description: "The journal position; null while open"}
        from: {type: string, format: date-time}
        to: {type: [string, "null"], format: date-time, description: "Null while it is open"}
        state: {type: string, enum: [done, failed, open]}
        attempt: {type: [integer, "null"]}
        supplied: {type: boolean, description: "Whether an operator has supplied the result. `attempt` counts only executed attempts"}
        child: {type: [string, "null"], description: "Id of the child run"}
        detail: {type: [string, "null"], description: "The start of the outcome or error"}
        key: {type: [string, "null"], description: "A side effect's operation key, which all its attempts share; for an attempt, its idempotency key"}
        input: {type: [string, "null"], description: "The start of the side effect's JSON arguments, if it records them"}

    Conversation:
      type: object
      required: [turns, total, tokens, cost]
      properties:
        turns: {type: array, items: {$ref: "#/components/schemas/Turn"}}
        total: {type: integer, description: "The total number of calls; more than `turns` if some were omitted"}
        tokens: {$ref: "#/components/schemas/Tokens"}
        cost:
          description: The cost of all calls to models with a price; null if there is none, or if their currencies differ
          oneOf: [{$ref: "#/components/schemas/Cost"}, {type: "null"}]

    Turn:
      description: One call of a model, with all its attempts
      type: object
      required: [number, branch, position, from, to, state, attempts, model, told, said, tools, tokens, cost, error]
      properties:
        number: {type: integer, description: "From 1"}
        branch: {type: string, description: "Empty for the main one"}
        position: {type: [integer, "null"], format: int64, description: "The journal position; null while open"}
        from: {type: string, format: date-time}
        to: {type: [string, "null"], format: date-time, description: "Null while it is open"}
        state: {type: string, enum: [done, failed, open]}
        attempts: {type: integer}
        model: {type: [string, "null"], description: "The provider's model name; null if there is no response yet"}
        told:
          description: The messages added in this call, excluding results of requested tools. Long texts are truncated; empty while the call is open
          type: array
          items:
            type: object
            required: [role, text]
            properties:
              role: {type: string, description: "`system`, `user` or `tool`"}
              text: {type: string}
        said: {type: [string, "null"], description: "The response text; null if it is empty or only requests tools. For an open streaming call, the text received so far"}
        tools:
          type: array
          items:
            type: object
            required: [id, name, arguments, result]
            properties:
              id: {type: string}
              name: {type: string}
              arguments: {type: string, description: "The JSON exactly as the model wrote it"}
              result: {type: [string, "null"], description: "The tool result sent to the model; null if not known yet"}
        tokens: {$ref: "#/components/schemas/Tokens"}
        cost: {oneOf: [{$ref: "#/components/schemas/Cost"}, {type: "null"}]}
        error: {type: [string, "null"], description: "Of the last attempt, if none has succeeded"}

    Tokens:
      type: object
      required: [input, output, cacheRead, cacheWritten]
      properties:
        input: {type: integer, format: int64, description: "Includes tokens read from and written to the provider's cache"}
        output: {type: integer, format: int64}
        cacheRead: {type: integer, format: int64}
        cacheWritten: {type: integer, format: int64}

    Cost:
      type: object
      required: [amount, currency]
      properties:
        amount: {type: number}
        currency: {type: string, examples: [USD]}

    Variable:
      type: object
      required: [name, value, changes, more]
      properties:
        name: {type: string}
        value: {$ref: "#/components/schemas/Value"}
        changes:
          type: array
          items:
            type: object
            required: [position, branch, time, value]
            properties:
              position: {type: integer, format: int64}
              branch: {type: string}
              time: {type: string, format: date-time}
              kind: {type: string, description: "`assign`"}
              value: {$ref: "#/components/schemas/Value", description: "For a list or map, the whole value or a change: `[\"splice\", index, count, elements]`, `[\"put\", entries]` or `[\"remove\", entries]`"}
        more: {type: boolean, description: "Whether there are older changes"}

    ReplicaList:
      type: object
      required: [replicas]
      properties:
        replicas: {type: array, items: {$ref: "#/components/schemas/Replica"}}
        command: {type: string, description: "The equivalent `raftoral` command"}

    Replica:
      type: object
      required: [node, state]
      properties:
        node: {type: string}
        state: {type: string, enum: [UNREACHABLE, UNKNOWN, ACTIVE, SHADOW, COLD, ASLEEP, BLOCKED, ENDED]}
        position: {type: [integer, "null"], format: int64, description: "The position of this replica's main branch"}
        problem:
          oneOf:
            - type: "null"
            - type: object
              required: [kind, message]
              properties:
                kind: {type: string, enum: [DIVERGED, BLOCKED_ON_VERSION, STUCK, ENGINE_FAILURE]}
                message: {type: string}
                position: {type: integer, format: int64}
                expected: {type: string}
                actual: {type: string}
                line: {type: string}
                stack: {type: array, items: {type: string}}

    Start:
      type: object
      required: [type, id]
      properties:
        type: {type: string}
        id: {type: string, minLength: 1, maxLength: 256}
        input: {description: "The workflow's input; defaults to null"}
        timeoutMs: {type: [integer, "null"], format: int64, minimum: 1, description: "How long the run may take"}
        delayMs: {type: [integer, "null"], format: int64, minimum: 0, description: "The delay before the workflow code starts"}
        headers: {type: object, additionalProperties: {type: string}, description: "The run's headers, which its side effects, tasks and children receive"}
        again: {type: string, enum: [NEVER, IF_FAILED, IF_ENDED], default: NEVER, description: "Whether to start a new run if the latest run of this workflow ID has ended"}
        signal:
          description: A signal sent atomically with the start, whether the run is new or already exists
          type: object
          required: [name]
          properties:
            name: {type: string, minLength: 1}
            value: {description: "Any JSON"}
        update:
          description: "Update-with-start: an update sent atomically with the start, instead of a `signal`"
          type: object
          required: [name]
          properties:
            name: {type: string, minLength: 1}
            value: {description: "Any JSON"}
        queue: {$ref: "#/components/schemas/QueueEntry"}

    Done:
      type: object
      required: [done, command]
      properties:
        done: {type: boolean, description: "False for a dry run"}
        total: {type: integer, format: int64, description: "For the dry run of a purge: the number of queued runs"}
        preview: {type: string, description: "For the dry run of a purge: identifies those runs"}
        answer: {description: "The result of an update-with-start"}
        command: {type: string, description: "The equivalent `raftoral` command, for a POSIX shell"}
        keyWarning: {type: string, description: "For `retry-step`: which ancestor has continued after the failure, and may repeat the step with a new operation key"}
        upcoming: {type: array, items: {type: string, format: date-time}, description: "For the dry run of a schedule: up to five future due times"}
        warning: {type: string, description: "For a schedule's trigger: why it started no run"}
        started: {type: boolean, description: "For a start without an update: false if the ID already had a run, which the request has found"}
        starts: {$ref: "#/components/schemas/ScheduleStarts"}

    ScheduleStarts:
      type: object
      description: What a trigger or backfill has done. Absent for a dry run, and if the schedule could not be read afterwards
      required: [started, buffered, existing, summary]
      properties:
        started: {type: integer}
        buffered: {type: integer, description: "Runs that wait for the schedule's previous run"}
        existing: {type: integer, description: "Due times that already had a run, or were buffered"}
        summary: {type: string, description: "The same as a sentence"}

    WaitingCall:
      type: object
      required: [step, call, at]
      properties:
        step: {type: string}
        call: {type: string, description: "Identifies the call within its run, through all its attempts"}
        at: {type: string, description: "For `complete-step`. It changes with each attempt"}
        key: {type: string, description: "The operation key; absent before the first attempt"}
        input: {type: string, description: "The start of the recorded input"}
        resultType: {type: string, description: "The Java type or `void`, for the call in `typeOf`. Absent if the run is blocked, or its owner runs 0.10.0"}

    StepCompleted:
      type: object
      required: [done, command]
      properties:
        done: {type: boolean}
        command: {type: string}
        at: {type: string, description: "The position that the request gave, or that a dry run has found"}
        checkedAs: {type: string, description: "The type that a dry run's result fits. If absent, the result was not checked, because the run's owner runs 0.10.0"}
        warning: {type: string, description: "Present if an earlier attempt may have taken effect too"}

    Answered:
      type: object
      required: [done, command]
      properties:
        done: {type: boolean}
        answer: {description: "JSON; not in a dry run"}
        command: {type: string}

    Restarted:
      type: object
      required: [done, command]
      properties:
        done: {type: boolean}
        command: {type: string}
        warning: {type: string, description: "Why the default position is not clearly safe"}
        restart:
          type: object
          description: Only in a dry run
          required: [position, kept, again, signals]
          properties:
            position: {type: integer, format: int64, description: "The last position of the main branch that is kept"}
            kept: {type: integer, format: int64, description: "Positions that are kept and not executed again"}
            again:
              type: array
              description: Side effects and children after the position, which may be executed again; at most 100
              items:
                type: object
                required: [position, kind, name]
                properties:
                  position: {type: integer, format: int64}
                  branch: {type: string}
                  kind: {type: string}
                  name: {type: string}
            againTotal: {type: integer, format: int64}
            signals: {type: integer, format: int64, description: "Signals that are delivered again"}
            steps:
              type: array
              description: The last 100 steps that are kept, and the first 100 that are not
              items:
                type: object
                required: [position, kind, name, state]
                properties:
                  position: {type: integer, format: int64, description: "The lowest position that keeps the step"}
                  kind: {type: string}
                  name: {type: string}
                  state: {type: string, enum: [DONE, FAILED, UNDONE, COMPENSATION]}

    BatchFilter:
      type: object
      description: As the parameters of `GET /runs`
      properties:
        type: {type: string}
        status: {type: array, items: {$ref: "#/components/schemas/Status"}}
        idPrefix: {type: string}
        text: {type: string}
        failure: {type: string}
        startedFrom: {type: string, format: date-time}
        startedBefore: {type: string, format: date-time}
        endedFrom: {type: string, format: date-time}
        endedBefore: {type: string, format: date-time}
        parent: {type: string}
        stuckSeconds: {type: integer, minimum: 0}
        diverged: {type: boolean}
        newest: {type: boolean}
        where: {type: array, maxItems: 16, items: {type: string}}
        release: {type: string}
        changed: {type: string}
        unchanged: {type: string}

    BatchStart:
      type: object
      description: Give `ids` or `filter`
      required: [action]
      properties:
        action: {type: string, enum: [CANCEL, TERMINATE, RESTART, SIGNAL, RETRY, RETRY_STEP, FAIL_STEP]}
        ids: {type: array, maxItems: 10000, items: {type: string}}
        runs:
          description: The intended run number for each of the `ids`, in the same order. The action is rejected for a run that has been replaced
          type: array
          maxItems: 10000
          items: {type: integer, format: int64, minimum: 1}
        filter: {$ref: "#/components/schemas/BatchFilter"}
        asOf: {type: string, format: date-time, description: "From a dry run with this `filter`: limits the batch to the runs that it counted. A further dry run with it can only remove runs"}
        reason: {type: string, description: "For `CANCEL` and `TERMINATE`"}
        position: {type: [integer, "null"], minimum: 0, description: "For `RESTART`; 0 restarts from the beginning. Defaults to the suggested point of each run"}
        onlyIfSafe: {type: boolean, description: "Has no effect: `RESTART` without a position always refuses runs that have no clearly safe point"}
        skipWarned: {type: boolean, description: "For `RETRY_STEP`: refuse runs whose retry has a `keyWarning`, which is the default. With `false`, the warning is the `detail` of their outcome"}
        step: {type: string, description: "The side effect's name; required for `FAIL_STEP`, optional for `RETRY_STEP`"}
        ratePerSecond: {type: number, minimum: 0.001, description: "The most actions that start per second; unlimited by default. `RETRY_STEP` with a rate or a filter restarts no run that was open when it was selected"}
        signal: {type: string, description: "The signal's name, for `SIGNAL`"}
        value: {description: "The signal's value"}

    Batch:
      type: object
      required: [batch, action, state, total, done, refused, unknown, left, asOf, by, command]
      properties:
        batch: {type: [string, "null"], description: "Its id; null for a dry run"}
        action: {type: string, enum: [CANCEL, TERMINATE, RESTART, SIGNAL, RETRY, RETRY_STEP, FAIL_STEP]}
        state: {type: string, enum: [PLANNED, RUNNING, FINISHED, STOPPED]}
        total: {type: integer, description: "The number of runs in the batch"}
        done: {type: integer}
        refused: {type: integer, description: "Runs for which the action was not applied"}
        unknown: {type: integer, description: "Runs for which the request timed out"}
        skipped: {type: integer, description: "Runs that no longer waited at the step to retry or fail, for example because they have recovered"}
        stillFailing: {type: integer, description: "On request: the runs counted in `done` that have a failing step now, or have failed since"}
        left: {type: integer, description: "The number of runs that resuming the batch would process"}
        leftOut: {type: integer, description: "Workflows that were skipped because only an earlier run matches, which has since been restarted, continued as new or replaced; or because they stopped matching after the dry run"}
        ratePerSecond: {type: number, description: "Absent if the batch has no rate limit"}
        asOf: {type: string, format: date-time}
        startedAt: {type: [string, "null"], format: date-time}
        endedAt: {type: [string, "null"], format: date-time}
        by: {type: string, description: "The user who started the batch"}
        command: {type: string, description: "The equivalent command for a POSIX shell"}

    BatchList:
      type: object
      required: [batches]
      properties:
        batches: {type: array, items: {$ref: "#/components/schemas/Batch"}}

    Outcome:
      type: object
      required: [workflow, outcome]
      properties:
        workflow: {type: string}
        outcome: {type: string, enum: [DONE, REFUSED, UNKNOWN, SKIPPED, WAITING]}
        code: {type: [string, "null"], description: "The error code, as in `Problem`"}
        detail: {type: [string, "null"]}

    OutcomePage:
      type: object
      required: [outcomes, nextPageToken]
      properties:
        outcomes: {type: array, items: {$ref: "#/components/schemas/Outcome"}}
        nextPageToken: {type: [string, "null"]}

    PausedTypeList:
      type: object
      required: [pausedTypes]
      properties:
        pausedTypes: {type: array, items: {$ref: "#/components/schemas/PausedType"}}

    PausedType:
      type: object
      required: [type, since, heldSteps, resuming, rate, periodMs]
      properties:
        type: {type: string}
        since: {type: string, format: date-time, description: When the pause began}
        heldSteps: {type: integer, format: int64, description: The side effects and tasks that wait because of the pause}
        resuming: {type: boolean}
        rate: {type: integer, description: "How many held steps start per period while resuming; 0 for unlimited"}
        periodMs: {type: integer, format: int64}

    TypeList:
      type: object
      required: [types]
      properties:
        types: {type: array, items: {$ref: "#/components/schemas/WorkflowType"}}

    WorkflowType:
      type: object
      required: [type, versions]
      properties:
        type: {type: string}
        versions: {type: array, items: {type: integer}, description: "Newest first"}
        input: {$ref: "#/components/schemas/Shape"}
        signals: {type: array, items: {$ref: "#/components/schemas/Handler"}}
        updates: {type: array, items: {$ref: "#/components/schemas/Handler"}}
        queries: {type: array, items: {$ref: "#/components/schemas/Handler"}}
        searchable: {type: array, items: {type: string}, description: "The names of the type's searchable values"}

    Handler:
      type: object
      required: [name]
      properties:
        name: {type: string}
        value: {$ref: "#/components/schemas/Shape"}

    Shape:
      description: |
        A JSON Schema (2020-12) of the accepted value, for building a form; null or absent if unknown. Uses `type`, `properties`,
        `required`, `items`, `additionalProperties`, `enum`, `format`, `oneOf`, `$defs` and `$ref`.
      type: [object, "null"]

    ScheduleStart:
      type: object
      description: Give `cron` with `zone`, or `everyMs`
      required: [type]
      properties:
        type: {type: string}
        input: {description: "Any JSON"}
        cron: {type: string, description: "Five fields (minute, hour, day of month, month, day of week), or six that begin with the second. The day fields accept `?`, `L`, `W` and `#`"}
        zone: {type: string, default: UTC}
        everyMs: {type: integer, format: int64, minimum: 1000}
        startAt: {type: string, format: date-time, description: "There are no due times before this time, and `everyMs` counts from it"}
        endAt: {type: string, format: date-time, description: "There are no due times from this time on"}
        overlap: {$ref: "#/components/schemas/Overlap"}
        catchUpMs: {type: integer, format: int64, minimum: 1000, default: 106666588800000, description: The default means that the catch-up window is unlimited.}
        runTimeoutMs: {type: integer, format: int64, minimum: 1, description: "The timeout of each run"}
        headers: {type: object, additionalProperties: {type: string}, description: "Headers for each started run"}
        queue: {$ref: "#/components/schemas/QueueEntry"}

    Overlap:
      type: string
      enum: [WAIT, SKIP, ALLOW, BUFFER_ONE, BUFFER_ALL, CANCEL_OTHER, TERMINATE_OTHER]
      default: WAIT

    Schedule:
      type: object
      required: [schedule, type, overlap, catchUpMs, createdAt, paused, nextAt, upcoming, lastAt, lastWorkflow, started, skipped, waiting, revision]
      properties:
        schedule: {type: string}
        type: {type: string}
        input: {$ref: "#/components/schemas/Value", description: "Not in lists"}
        cron: {type: string}
        zone: {type: string}
        everyMs: {type: integer, format: int64}
        startAt: {type: string, format: date-time, description: "The start, inclusive, if any"}
        endAt: {type: string, format: date-time, description: "The end, exclusive, if any"}
        overlap: {$ref: "#/components/schemas/Overlap"}
        catchUpMs: {type: integer, format: int64}
        runTimeoutMs: {type: integer, format: int64, description: "The timeout of each run, if any"}
        warnings: {type: array, items: {type: string}, description: "Missed or dropped due times, or a stall, with the remedy, if any"}
        headers: {type: object, additionalProperties: {type: string}, description: "Headers for each started run, if any"}
        queue: {$ref: "#/components/schemas/QueueEntry"}
        createdAt: {type: string, format: date-time}
        paused: {type: boolean}
        nextAt: {type: [string, "null"], format: date-time}
        upcoming: {type: array, items: {type: string, format: date-time}}
        lastAt: {type: [string, "null"], format: date-time}
        lastWorkflow: {type: [string, "null"]}
        started: {type: integer, format: int64}
        skipped: {type: integer, format: int64}
        waiting: {type: integer}
        revision: {type: string, description: "Identifies this state of the schedule, for conditional updates"}

    ScheduleList:
      type: object
      required: [schedules]
      properties:
        schedules: {type: array, items: {$ref: "#/components/schemas/Schedule"}}

    QueueEntry:
      description: The queue in which the run waits for a permit
      type: object
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 100}
        key: {type: string, maxLength: 256, description: "The fairness key: keys are served round-robin"}
        priority: {type: integer, minimum: 1, maximum: 9, default: 5, description: "1 is the highest priority"}
        deduplicationKey: {type: string, maxLength: 256, description: "While a run with this key is queued, another start with the same key is rejected"}

    QueueLimits:
      type: object
      description: Omit `running`, `runningPerKey` or `rate` for no limit. Responses then have 0, which a request may only send back unchanged
      properties:
        running: {type: integer, minimum: 0, description: "The concurrency limit"}
        runningPerKey: {type: integer, minimum: 0}
        rate: {type: integer, minimum: 0, maximum: 1000000, description: "The maximum number of starts per period"}
        periodMs: {type: integer, format: int64, minimum: 1, maximum: 86400000, default: 1000}
        burst: {type: integer, minimum: 1, maximum: 1000000, description: "How many may start at once after an idle period. Defaults to 1 plus the whole number of starts that the rate allows in 50 ms"}
        waiting: {type: integer, format: int64, minimum: 1, default: 1000000}
        keptForMs: {type: integer, format: int64, minimum: 5000, maximum: 86400000, default: 40000, description: "The minimum time for which a side effect keeps its permit after it is interrupted or its node fails"}
        longSleepMs: {type: integer, format: int64, minimum: 0, default: 0, description: "A run that sleeps at least this long releases its permit; 0 disables this"}

    Queue:
      type: object
      required: [queue, limits, paused, draining, createdAt, waiting, running, begun, begunPerSecond, oldestAt, revision]
      properties:
        queue: {type: string}
        limits: {$ref: "#/components/schemas/QueueLimits"}
        paused: {type: boolean}
        draining: {type: boolean}
        createdAt: {type: string, format: date-time}
        waiting: {type: integer, format: int64}
        running: {type: integer, format: int64}
        begun: {type: integer, format: int64, description: "Starts since the queue was created"}
        begunPerSecond: {type: number, description: "Over the last ten seconds"}
        oldestAt: {type: [string, "null"], format: date-time, description: "When the longest-waiting entry was queued"}
        revision: {type: string, description: "Identifies the queue's limits and its paused or draining state, for conditional updates"}
        places: {type: array, items: {$ref: "#/components/schemas/QueuePlace"}, description: "Permit holders, at most 100. Not in lists"}
        waits: {type: array, items: {$ref: "#/components/schemas/QueueWait"}, description: "Waiters in arrival order, at most 100. Not in lists"}

    QueuePlace:
      type: object
      required: [workflow, run, effect, key, since, cursor]
      properties:
        cursor: {type: string, description: "For `after`; empty if a node before 0.11.0 has responded"}
        workflow: {type: string}
        run: {type: integer, format: int64}
        effect: {type: string, description: "The side effect that holds the permit; empty if the run itself holds it"}
        key: {type: string}
        since: {type: string, format: date-time}

    QueueWait:
      type: object
      required: [workflow, run, effect, key, priority, since, cursor]
      properties:
        cursor: {type: string, description: "For `after`; empty if a node before 0.11.0 has responded"}
        workflow: {type: string}
        run: {type: integer, format: int64}
        effect: {type: string, description: "The side effect that waits; empty if the run itself waits"}
        key: {type: string}
        priority: {type: integer, minimum: 1, maximum: 9, description: "1 is the highest priority"}
        since: {type: string, format: date-time}

    QueueList:
      type: object
      required: [queues]
      properties:
        queues: {type: array, items: {$ref: "#/components/schemas/Queue"}}

    Backfilled:
      type: object
      required: [done, command, times]
      properties:
        done: {type: boolean}
        command: {type: string}
        times: {type: array, items: {type: string, format: date-time}, description: "Due times in the range; those that already have a run start none"}
        starts: {$ref: "#/components/schemas/ScheduleStarts"}
        warning: {type: string, description: "Present if runs in the range may have expired, and so would be executed again, or if the schedule's queue has rejected runs"}
