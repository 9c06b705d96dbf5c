openapi: 3.1.0
info:
  title: Raftoral
  version: "1"
  summary: See workflows, and put them right, from any language.
  license: {name: MIT, identifier: MIT}
  description: |
    Every node with a console serves this interface, and `raftoral console` serves it for a cluster. Any of them answers for
    the whole cluster.

    **Ids.** A run has an id of its own: any text of at most 256 bytes. In a path it is percent-encoded, `/` as `%2F`.

    **Values** of workflows (inputs, results, variables, signals, answers) are JSON, and stand in answers as such. A program
    that has to keep their exact spelling, such as numbers with more digits than its language has, asks with `values=text`:
    then each is an object `{"text": "…", "length": 12}` with the JSON as text, cut after `valueChars` characters.

    **Sending again.** A start, signal, update, cancellation, termination, restart, purge or batch with the same `Idempotency-Key` is
    carried out once, however often it arrives, and at whichever node (a batch: at the same console). Without the header it gets a
    new key, which is safe unless you repeat the call yourself.

    **Trying first.** With `dryRun=true` a `POST` changes nothing. It answers what it would do, with the same as a `raftoral`
    command.

    **Problems** are `application/problem+json` (RFC 9457). `code` says what happened, for programs; `detail`, for people, what
    to do. Where `retryable` is true the request was certainly not carried out, and may succeed later: see `Retry-After`.

    **Who may.** On loopback everybody. Elsewhere the console needs TLS, and a client certificate or a token. A reader may send
    `GET`, queries and dry runs. A worker token is valid only for `/tasks` and `/completions`. A browser's request has to come from the console's own page.

    What is added later are new paths, parameters, fields, event names and codes: ignore those that you do not know.
servers:
  - url: /api/v1
security:
  - {}
  - token: []
  - certificate: []
tags:
  - {name: cluster, description: "Nodes, counts, what happens"}
  - {name: runs, description: "Find and read runs"}
  - {name: actions, description: "Start runs, talk to them, put them right"}
  - {name: batches, description: "One action on many runs"}
  - {name: schedules, description: "What starts runs again and again"}
  - {name: queues, description: "Where runs and side effects wait for their turn"}
  - {name: tasks, description: "The worker protocol, and completion by token"}

paths:
  /session:
    get:
      tags: [cluster]
      operationId: getSession
      summary: Who you are here, and what you may do
      responses:
        "200":
          description: You may read at least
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
      summary: Every node, as it sees itself
      responses:
        "200":
          description: Nodes that do not answer are listed as such
          content: {application/json: {schema: {$ref: "#/components/schemas/Cluster"}}}
        default: {$ref: "#/components/responses/Problem"}

  /statistics:
    get:
      tags: [cluster]
      operationId: getStatistics
      summary: How many runs there are of each type and status, and which one has been stuck longest
      responses:
        "200":
          description: The counts of one node, usually less than a second old
          content: {application/json: {schema: {$ref: "#/components/schemas/Statistics"}}}
        default: {$ref: "#/components/responses/Problem"}

  /activity:
    get:
      tags: [cluster]
      operationId: getActivity
      summary: What happened in the last hour, as counts over time
      parameters:
        - name: stepSeconds
          in: query
          description: How much time each number covers
          schema: {type: integer, minimum: 1, maximum: 600, default: 10}
        - name: seconds
          in: query
          description: How far back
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
      summary: What changes, as it happens
      description: |
        Server-sent events. Each topic begins with its present state, so a connection that was lost is simply made again. Who
        reads slowly gets the newest state and misses those in between. One connection serves a whole page.

        Where headers are needed (a token), read the stream with `fetch`: `EventSource` cannot send any.

        | event | data | sent |
        |---|---|---|
        | `cluster` | `Cluster` | when a node changes, at most once a second |
        | `statistics` | `Statistics` | when counts change, at most once a second |
        | `activity` | `Activity`, with one step | each second |
        | `run` | `RunChange` | when a run that was asked for changes, at most twice a second |
        | `batch` | `Batch` | while it goes on, at most twice a second |
        | `problem` | `Problem` | when a topic cannot be served at present; it goes on by itself |
      parameters:
        - name: topic
          in: query
          description: What to hear of
          schema: {type: array, maxItems: 4, items: {type: string, enum: [cluster, statistics, activity, batches]}}
          explode: true
        - name: run
          in: query
          description: Ids of runs to hear of
          schema: {type: array, maxItems: 16, items: {type: string}}
          explode: true
      responses:
        "200":
          description: A stream without an end
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Problem"}

  /types:
    get:
      tags: [runs]
      operationId: listTypes
      summary: The workflow types that this cluster runs, and what can be sent to their runs
      responses:
        "200":
          description: Ordered by name
          content: {application/json: {schema: {$ref: "#/components/schemas/TypeList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs:
    get:
      tags: [runs]
      operationId: listRuns
      summary: Find runs
      description: |
        A page is full unless the list is over, or `where` has looked through very many runs one by one: then `examined` says how many, and
        `nextPageToken` where to go on. With `Accept: application/x-ndjson` all matches arrive as they are found, one run a
        line, without pages; stop reading when you have enough. With `Accept: text/csv` they are a table that spreadsheets open: texts
        stay texts, whatever they begin with, and searchable values have columns. A value whose name is already a column, such as `status`,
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
            Only open runs that wait for a time before this one, such as the end of a pause, a next attempt or a deadline: the next one
            first, without further pages.
          schema: {type: string, format: date-time}
        - name: groupBy
          in: query
          description: |
            Counts all that match by `release`, which is that of the service whose code has ended them, by `version`, which is that of their
            types, or by a searchable value
          schema: {type: string}
        - name: sort
          in: query
          description: The order; `-` begins with the greatest or newest. Open runs count as ended last.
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
      summary: Start a run, or find it
      description: The same id means the same run. When this answers, no failure of a minority of nodes can lose it.
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Start"}}}
      responses:
        "200":
          description: The run is there; `Location` has its path
          headers: {Location: {schema: {type: string}}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Done"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getRun
      summary: One run in full, without its journal
      parameters:
        - {$ref: "#/components/parameters/run"}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: At least as new as everything acknowledged before the call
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
      summary: Wait for the end of a run
      parameters:
        - name: waitSeconds
          in: query
          description: How long to wait; ask again to wait longer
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
      summary: All runs of this id, newest first
      description: A restart, and a workflow that continues as new, begin a new run of the same id.
      responses:
        "200":
          description: The present run and those before it, as far as they are kept
          content: {application/json: {schema: {$ref: "#/components/schemas/RunPage"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/journal:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getJournal
      summary: What the run has recorded
      description: |
        In order: the main branch first, then the others by depth and path. With `Accept: application/x-ndjson` the whole journal
        arrives, one entry a line.
      parameters:
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The most entries of a page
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
      summary: What the run did when, as bars over time
      parameters:
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The most bars. Of more, those that failed, are open or took longest are kept.
          schema: {type: integer, minimum: 1, maximum: 5000, default: 1000}
        - name: find
          in: query
          description: Only bars whose kind and name have this in them, such as `charge`, whatever its case
          schema: {type: string}
      responses:
        "200":
          description: Bars by their beginning
          content: {application/json: {schema: {$ref: "#/components/schemas/Timeline"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/conversation:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getConversation
      summary: What an agent and its language models have said to each other
      description: |
        The calls of models that `raftoral-spring-ai` and `raftoral-langchain4j` have recorded, in the journal's order. A run without any
        has an empty conversation.
      parameters:
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The most calls; of more, these are the newest
          schema: {type: integer, minimum: 1, maximum: 1000, default: 200}
        - name: before
          in: query
          description: Only calls with smaller numbers than this one, to read backwards
          schema: {type: integer, minimum: 1}
        - name: textChars
          in: query
          description: How much of each text
          schema: {type: integer, minimum: 1, maximum: 1000000, default: 20000}
      responses:
        "200":
          description: The newest calls, the eldest of them first
          content: {application/json: {schema: {$ref: "#/components/schemas/Conversation"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/variables/{name}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/name"}
    get:
      tags: [runs]
      operationId: getVariable
      summary: A replicated variable and what it was before
      parameters:
        - {$ref: "#/components/parameters/run"}
        - name: limit
          in: query
          description: The most changes, counted from the newest
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - {$ref: "#/components/parameters/values"}
        - {$ref: "#/components/parameters/valueChars"}
      responses:
        "200":
          description: Newest change first
          content: {application/json: {schema: {$ref: "#/components/schemas/Variable"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/replicas:
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      tags: [runs]
      operationId: getReplicas
      summary: What each node does about the run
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
      summary: Hand a value to a run, and do not wait for what it does with it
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
      summary: Hand a value to a run, and wait for its answer
      description: |
        If the workflow refuses it, the problem's code is `UPDATE_REFUSED`. If there is no answer in time it is `OUTCOME_UNKNOWN`:
        the same `Idempotency-Key` waits again.
      parameters:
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
      summary: Ask a run something; readers may
      description: One of its type's queries, or the name of a replicated variable. Runs that sleep or have ended answer too.
      parameters:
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
      summary: Ask a run to end; its code may undo what it did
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
      summary: End a run at once, without its code; nothing is undone
      parameters:
        - {$ref: "#/components/parameters/idempotencyKey"}
        - {$ref: "#/components/parameters/meantRun"}
        - {$ref: "#/components/parameters/dryRun"}
      requestBody: {$ref: "#/components/requestBodies/Reason"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/restart:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: restartRun
      summary: Continue from a position of the journal, as a new run of the same id
      description: With `dryRun=true` the answer's `restart` says what would be kept, and what would be done again.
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
                    The last position of the main branch that is kept; 0 begins anew. Without it the one before the side effect that
                    failed last.
                dropSignals:
                  type: [boolean, "null"]
                  description: Do not deliver signals and updates again that it received after the position
      responses:
        "200":
          description: It goes on as a new run
          content: {application/json: {schema: {$ref: "#/components/schemas/Restarted"}}}
        default: {$ref: "#/components/responses/Problem"}

  /runs/{id}/replicas/retry:
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      tags: [actions]
      operationId: retryReplicas
      summary: Let replicas that cannot go on read the journal again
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
      summary: Leave the run without a shadow where it cannot go on, until it ends
      description: Refused for the active node.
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
          description: At most 20. Those of a node's console are kept with its data
          content: {application/json: {schema: {$ref: "#/components/schemas/BatchList"}}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      tags: [batches]
      operationId: startBatch
      summary: Do one thing to many runs
      description: |
        Ask with `dryRun=true` first: `total` says how many runs there are, and `asOf` when they were counted. Send `asOf` back, so
        that runs which started later are left alone. Only the newest run of an id is dealt with, and refused if another one takes its
        place meanwhile. At most 100 000 runs; two batches at a time.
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
          description: It has begun; `Location` has its path
          headers: {Location: {schema: {type: string}}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches/{batch}:
    parameters: [{$ref: "#/components/parameters/batch"}]
    get:
      tags: [batches]
      operationId: getBatch
      summary: How far a batch is
      responses:
        "200":
          description: Its counts
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      tags: [batches]
      operationId: stopBatch
      summary: Stop a batch; what it has done stays done
      responses:
        "200":
          description: Where it stopped
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches/{batch}/continue:
    parameters: [{$ref: "#/components/parameters/batch"}]
    post:
      tags: [batches]
      operationId: continueBatch
      summary: Go on with the runs that a batch has left
      description: |
        After it was stopped, or its console was. Runs without an answer are asked again with the same key, so that it counts once.
      parameters: [{$ref: "#/components/parameters/dryRun"}]
      responses:
        "200":
          description: How far it is (`dryRun`)
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        "202":
          description: It goes on
          headers: {Location: {schema: {type: string}}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Batch"}}}
        default: {$ref: "#/components/responses/Problem"}

  /batches/{batch}/outcomes:
    parameters: [{$ref: "#/components/parameters/batch"}]
    get:
      tags: [batches]
      operationId: listOutcomes
      summary: What became of each run
      parameters:
        - name: outcome
          in: query
          description: Only these
          schema: {type: string, enum: [DONE, REFUSED, UNKNOWN, WAITING]}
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
      summary: One schedule, with its next times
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
      description: If there is an equal one, nothing changes; if there is another one of this id, it is refused, unless it is to be replaced.
      parameters:
        - {$ref: "#/components/parameters/dryRun"}
        - {$ref: "#/components/parameters/revision"}
        - name: replace
          in: query
          description: Change another schedule of this id to this one. It stays paused if it is, and goes on counting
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
      summary: Delete a schedule; its open runs go on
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
      summary: Resume a schedule; times that have passed meanwhile are left out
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
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /schedules/{schedule}/backfill:
    parameters: [{$ref: "#/components/parameters/schedule"}]
    post:
      tags: [schedules]
      operationId: backfillSchedule
      summary: Start runs for due times of a range that have none
      description: At most 1000 times. With `dryRun=true` the answer's `times` has them.
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/revision"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from, before]
              properties:
                from: {type: string, format: date-time, description: "The first time that counts"}
                before: {type: string, format: date-time, description: "The first time that no longer counts"}
      responses:
        "200":
          description: They are started
          content: {application/json: {schema: {$ref: "#/components/schemas/Backfilled"}}}
        default: {$ref: "#/components/responses/Problem"}

  /queues:
    get:
      tags: [queues]
      operationId: listQueues
      summary: All queues, by name
      responses:
        "200":
          description: Without those that have their places, or wait for them
          content: {application/json: {schema: {$ref: "#/components/schemas/QueueList"}}}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}:
    parameters: [{$ref: "#/components/parameters/queue"}]
    get:
      tags: [queues]
      operationId: getQueue
      summary: One queue, with up to 100 of those that have its places, and of those that wait
      responses:
        "200":
          description: Its committed state
          content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}
        default: {$ref: "#/components/responses/Problem"}
    put:
      tags: [queues]
      operationId: putQueue
      summary: Create a queue, or give it other limits, which take effect at once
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
      summary: Delete a queue in which nobody waits; what has begun goes on
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/pause:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: pauseQueue
      summary: Let nothing begin
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/resume:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: resumeQueue
      summary: Let a queue go on that is paused or drains
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/drain:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: drainQueue
      summary: Take no more; what waits begins
      parameters: [{$ref: "#/components/parameters/dryRun"}, {$ref: "#/components/parameters/queueRevision"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Problem"}

  /queues/{queue}/purge:
    parameters: [{$ref: "#/components/parameters/queue"}]
    post:
      tags: [queues]
      operationId: purgeQueue
      summary: End all runs that wait, as terminated
      parameters:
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
      summary: End an execution with a value or a failure
      description: |
        The first result wins, and sending it again is safe. An accepted result is in the node's memory and not committed
        yet: if the node fails now, the task may be executed again.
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
      responses:
        "200": {$ref: "#/components/responses/Accepted"}
        default: {$ref: "#/components/responses/Problem"}

  /completions/{token}:
    parameters:
      - {name: token, in: path, required: true, description: "The value of `Completion.token()`", schema: {type: string}}
    post:
      tags: [tasks]
      operationId: sendCompletion
      summary: Respond to a completion that a workflow waits for
      description: |
        The response is committed when this returns. The first response wins: the same one again succeeds, and a different
        one is rejected with `ID_IN_USE`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/CompletionResponse"}}}
      responses:
        "200": {$ref: "#/components/responses/Accepted"}
        default: {$ref: "#/components/responses/Problem"}

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: "A token that the console was given, for operators or for readers"}
    certificate: {type: mutualTLS, description: "A certificate of the cluster's authority"}

  parameters:
    execution: {name: execution, in: path, required: true, description: "The `id` of an execution", schema: {type: string}}
    id:
      name: id
      in: path
      required: true
      description: The run's id, percent-encoded
      schema: {type: string, minLength: 1, maxLength: 256}
    name:
      name: name
      in: path
      required: true
      description: What the workflow's code calls it, percent-encoded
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
      description: The number of an earlier run of this id; the newest one if it is left out
      schema: {type: integer, format: int64, minimum: 1}
    meantRun:
      name: run
      in: query
      description: |
        The number of the run that is meant, such as the one that a person has looked at. If its id was restarted or started anew
        since, the request is refused with `RUN_ENDED`. A run that continued as a new one counts as the same, but not for a restart
        from one of its positions. Refused while a member of the cluster runs an older release.
      schema: {type: integer, format: int64, minimum: 1}
    type:
      name: type
      in: query
      description: Only runs of this type
      schema: {type: string}
    status:
      name: status
      in: query
      description: Only runs that stand so; may be given several times
      schema: {type: array, items: {$ref: "#/components/schemas/Status"}}
      explode: true
    idPrefix:
      name: idPrefix
      in: query
      description: Only runs whose id begins so
      schema: {type: string}
    text:
      name: text
      in: query
      description: Only runs whose id, or one of whose searchable values, has this in it, whatever its case
      schema: {type: string}
    failure:
      name: failure
      in: query
      description: |
        Only runs that ended without a result, and whose error, or the reason of who ended them, has this in it. Case does not matter,
        nor do numbers and ids in hexadecimal.
      schema: {type: string}
    startedFrom:
      name: startedFrom
      in: query
      description: Only runs that were started then or later
      schema: {type: string, format: date-time}
    startedBefore:
      name: startedBefore
      in: query
      description: Only runs that were started before that
      schema: {type: string, format: date-time}
    endedFrom:
      name: endedFrom
      in: query
      description: Only runs that ended then or later
      schema: {type: string, format: date-time}
    endedBefore:
      name: endedBefore
      in: query
      description: Only runs that ended before that
      schema: {type: string, format: date-time}
    parent:
      name: parent
      in: query
      description: Only children of the run with this id
      schema: {type: string}
    stuckSeconds:
      name: stuckSeconds
      in: query
      description: Only open runs that have been stuck for so many seconds, in a side effect, in their code, in a queue deadlock or on a missing queue
      schema: {type: integer, minimum: 0}
    diverged:
      name: diverged
      in: query
      description: Only runs whose code did something else on a node than was recorded, now or earlier
      schema: {type: boolean, default: false}
    newest:
      name: newest
      in: query
      description: |
        Only the newest run of each id: each workflow once, as it stands now. Without it the list has runs that were restarted, and
        those that have continued as new ones, too.
      schema: {type: boolean, default: false}
    where:
      name: where
      in: query
      description: |
        Only runs whose replicated variable or searchable value is this one: `cents>=1000`. Also `=`, `!=`, `<`, `<=`, `>`. What is
        no JSON is a text. May be given several times, at most 16. What no type makes searchable is looked up in one run after the
        other; what some do, in runs of these types alone.
      schema: {type: array, maxItems: 16, items: {type: string}}
      explode: true
    changed:
      name: changed
      in: query
      description: |
        Only open runs that have taken the new way at the place `changed("…")` of this id in their code: while there are any, the call has
        to stay in the code
      schema: {type: string}
    unchanged:
      name: unchanged
      in: query
      description: |
        Only open runs that had passed the place `changed("…")` of this id before it was there, or of which nobody can tell: while there
        are any, the old code has to stay. The code of each run goes through its journal for that, so a page may have few runs or none
        and `nextPageToken` all the same. Refused if the code of a node has not come to such a place since that node began.
      schema: {type: string}
    release:
      name: release
      in: query
      description: |
        Only runs that the code of this release of the service has ended. A node knows its release from the jar with the workflow's
        class: its `Implementation-Version`, the version with which Maven or its name names it, and else `code` with a hash.
      schema: {type: string}
    limit:
      name: limit
      in: query
      description: The most entries of a page
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    pageToken:
      name: pageToken
      in: query
      description: "`nextPageToken` of the page before"
      schema: {type: string}
    upcoming:
      name: upcoming
      in: query
      description: How many of its next times to tell
      schema: {type: integer, minimum: 0, maximum: 100, default: 5}
    values:
      name: values
      in: query
      description: Whether values stand as JSON, or as `ValueText`
      schema: {type: string, enum: [json, text], default: json}
    valueChars:
      name: valueChars
      in: query
      description: With `values=text`, how much of each value to send; `length` tells how long it is
      schema: {type: integer, minimum: 0, maximum: 2000000, default: 2000000}
    revision:
      name: revision
      in: query
      description: Only if nobody has changed the schedule since an answer had this revision, nor, for runs that are started, started another one
      schema: {type: string}
    queueRevision:
      name: revision
      in: query
      description: Only if nobody has changed the queue since an answer had this revision; `none` if there was no such queue
      schema: {type: string}
    dryRun:
      name: dryRun
      in: query
      description: Change nothing, and say what would be done
      schema: {type: boolean, default: false}
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        The same key is carried out once for each workflow id (a batch: for each console), also if it is sent again after minutes. With
        another action or value a used key is refused as `ID_IN_USE`, and nothing is done. At most 256 bytes.
      schema: {type: string, minLength: 1, maxLength: 256}

  requestBodies:
    Value:
      description: Any JSON value; none is `null`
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
              node: {type: string, description: "Only the replica on this node; all that cannot go on if it is left out"}

  responses:
    Done:
      description: Committed, or what would be done (`dryRun`)
      content: {application/json: {schema: {$ref: "#/components/schemas/Done"}}}
    Answered:
      description: The run's answer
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
        | 421 | `FORBIDDEN`: the console is called by a name that it does not have |
        | 404 | `NOT_FOUND`, `UNKNOWN_WORKFLOW`, `UNKNOWN_TYPE` |
        | 405, 406, 413, 415 | `BAD_REQUEST` |
        | 409 | `ID_IN_USE`, `RUN_ENDED` |
        | 409 | `DUPLICATE_RESULT`: the execution already has a result, and this one was ignored |
        | 410 | `EXECUTION_GONE`: the execution has ended; stop the task |
        | 413, 422 | `RESULT_TOO_LARGE`, `RESULT_MALFORMED`: the task has failed, and is not retried |
        | 422 | `UPDATE_REFUSED` |
        | 429, 503 | `OVERLOADED`, `NO_LEADER`, `UNAVAILABLE`: not carried out, try again |
        | 500 | `FAILED`: a defect, see the console's log |
        | 504 | `OUTCOME_UNKNOWN`: it may have been carried out; repeat it with the same `Idempotency-Key` |
      headers:
        Retry-After: {description: "Seconds, where trying again helps", schema: {type: integer}}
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
        retryable: {type: boolean, description: "Certainly not carried out, and may succeed later"}
        idempotencyKey: {type: string, description: "To be sent again, where the outcome is unknown"}

    Value:
      description: JSON of a workflow; with `values=text` a `ValueText`

    ValueText:
      type: object
      required: [text, length]
      properties:
        text: {type: string, description: "The value's JSON as it was written, or its beginning"}
        length: {type: integer, description: "How many characters it has; more than `text` if it was cut"}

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
              running: {type: integer}
              lastSeenMs: {type: integer, format: int64, description: "The time since its last request"}
        unresponsiveNodes: {type: array, items: {type: string}, description: "Nodes that did not respond or run an older release"}

    TakeRequest:
      type: object
      required: [worker, tasks]
      properties:
        worker: {type: string, description: "The name of this process: 1 to 128 ASCII letters, digits, dots, underscores and dashes"}
        tasks: {type: array, minItems: 1, maxItems: 256, items: {type: string}, description: "The names of the tasks that it handles"}
        max: {type: integer, minimum: 1, maximum: 1000, default: 1, description: "The worker's free capacity"}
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
        idempotencyKey: {type: string, description: "The same for every execution of this attempt"}
        operationKey: {type: string, description: "The same for all attempts of the task; deduplicate by this key"}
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
        user: {type: string, description: "As the log names you: a certificate's or token's name, or `loopback`"}
        role: {type: string, enum: [operator, reader]}
        cluster: {type: string}
        version: {type: string, description: "Raftoral's release"}
        node: {type: [string, "null"], description: "The node that serves this console; null for `raftoral console`"}
        peers: {type: string, description: "The cluster's nodes, for `RAFTORAL_PEERS` of the commands that answers show"}

    Cluster:
      type: object
      required: [cluster, leader, term, nodes]
      properties:
        cluster: {type: string}
        leader: {type: [string, "null"]}
        term: {type: integer, format: int64}
        nodes: {type: array, items: {$ref: "#/components/schemas/Node"}}

    Node:
      type: object
      required: [node, address, reachable, role, term, leader, active, commitIndex, appliedIndex, lag, openRuns, endedRuns, blockedRuns, warnings]
      properties:
        node: {type: string}
        address: {type: string}
        reachable: {type: boolean, description: "If not, all but its name and address is empty"}
        role: {type: string, description: "`leader`, `follower` or `candidate`"}
        term: {type: integer, format: int64}
        leader: {type: [string, "null"], description: "Whom it follows"}
        active: {type: boolean, description: "Whether it leads, and is ready for that"}
        share: {type: number, description: "For which part of the workflows it acts, from 0 to 1: the leader for all of them, unless they have owners"}
        commitIndex: {type: integer, format: int64}
        appliedIndex: {type: integer, format: int64}
        lag: {type: integer, format: int64, description: "How many entries it is behind the newest commit index of all nodes"}
        digestIndex: {type: integer, format: int64}
        stateDigest: {type: string, description: "Equal on all nodes at equal `digestIndex`"}
        openRuns: {type: integer, format: int64}
        endedRuns: {type: integer, format: int64}
        blockedRuns: {type: integer, format: int64, description: "Runs whose replica cannot go on there"}
        freeDiskBytes: {type: [integer, "null"], format: int64}
        clockAheadMs: {type: [integer, "null"], format: int64, description: "How far its clock is ahead of the median of all, if that is known"}
        console: {type: [string, "null"], description: "Where its console is, if more than its own machine can reach that"}
        format: {type: [integer, "null"], description: "What log and state may hold: from 3 on, actions can name the `run` that they are meant for"}
        labels: {type: array, items: {type: string}, description: "What it was started with as `--label`, sorted. Types that need a label run only on nodes that have it"}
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
        warnings: {type: array, items: {type: string}, description: "What an operator should solve"}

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
          description: The same of the newest run of each id, so that a run which was restarted counts no more
          type: array
          items:
            type: object
            required: [type, status, runs]
            properties:
              type: {type: string}
              status: {$ref: "#/components/schemas/Status"}
              runs: {type: integer, format: int64}
        troubled: {type: integer, format: int64, description: "Open runs that get nowhere"}
        oldestStuck:
          description: The run that has got nowhere for longest
          oneOf: [{$ref: "#/components/schemas/Trouble"}, {type: "null"}]
        failedLately: {type: integer, format: int64, description: "Workflows that failed or timed out within the last hour, and stand so still"}
        failures: {type: array, items: {$ref: "#/components/schemas/FailureCount"}, description: "Why they did, the most frequent errors first, at most 5"}
        index: {$ref: "#/components/schemas/IndexState"}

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
        failure: {type: string, description: "For the parameter `failure`; numbers are `#`"}
        runs: {type: integer, format: int64}

    IndexState:
      type: object
      description: The index of runs on the node that answered. While it is built, lists lack runs.
      required: [ready, indexed]
      properties:
        ready: {type: boolean}
        indexed: {type: integer, format: int64, description: "Runs that it has"}
        omitted: {type: integer, format: int64, description: "Older runs that it leaves out to stay within its heap budget; 0 if none of them could match"}
        completeSince: {type: [string, "null"], format: date-time, description: "With omitted runs: every run that started at or after this time is indexed"}

    Activity:
      type: object
      description: Counts by the answering node's clock. It counts while it is up; before that they are 0.
      required: [from, stepSeconds, starts, ends, failures, effects]
      properties:
        from: {type: string, format: date-time, description: "Where the first step begins"}
        since: {type: string, format: date-time, description: "Since when this node has counted"}
        stepSeconds: {type: integer}
        starts: {type: array, items: {type: integer, format: int64}}
        ends: {type: array, items: {type: integer, format: int64}, description: "All ends, failures included"}
        failures: {type: array, items: {type: integer, format: int64}, description: "Runs that failed or timed out"}
        effects: {type: array, items: {type: integer, format: int64}, description: "Side effects that were recorded"}

    Run:
      type: object
      required: [workflow, run, type, version, status, startedAt, endedAt, checkpoints]
      properties:
        workflow: {type: string, description: "Its id"}
        run: {type: integer, format: int64, description: "Its number, unique in the cluster"}
        type: {type: string}
        version: {type: integer}
        status: {$ref: "#/components/schemas/Status"}
        startedAt: {type: string, format: date-time}
        endedAt: {type: [string, "null"], format: date-time}
        checkpoints: {type: integer, format: int64, description: "Positions in its journal"}
        parent: {type: [string, "null"], description: "Id of the run that started it as a child"}
        activity:
          description: What it does now, if it is open; of several branches the one that says most
          oneOf: [{$ref: "#/components/schemas/Doing"}, {type: "null"}]
        successor: {type: [integer, "null"], format: int64, description: "Number of the run that has taken its place; null for the newest of its id"}
        error: {type: [string, "null"], description: "Why it ended without a result: the exception's class and message, or the reason of who ended it"}
        values:
          description: In a list, what its type makes searchable; texts, numbers and truth values by name
          type: [object, "null"]
          additionalProperties: true

    RunPage:
      type: object
      required: [runs, nextPageToken]
      properties:
        runs: {type: array, items: {$ref: "#/components/schemas/Run"}}
        nextPageToken: {type: [string, "null"], description: "Null if the list is over"}
        total: {type: [integer, "null"], format: int64, description: "How many match in all; null where each had to be looked at, and where it is not known"}
        examined: {type: integer, format: int64, description: "With `where`: how many runs were looked at for this page"}
        index: {$ref: "#/components/schemas/IndexState"}
        failures:
          description: Why those that match ended without a result, the most frequent errors first, at most 50. What differs in numbers alone is one
          type: array
          items: {$ref: "#/components/schemas/FailureCount"}
        groups:
          description: With `groupBy`, how many there are of each, the most frequent first, at most 50
          type: array
          items:
            type: object
            required: [value, runs, open, failed]
            properties:
              value: {type: string, description: "Empty for runs without one"}
              runs: {type: integer, format: int64}
              open: {type: integer, format: int64}
              failed: {type: integer, format: int64, description: "Failed or timed out"}
              tookMs: {type: [integer, "null"], format: int64, description: "Of those that completed, on average"}
        command: {type: string, description: "The same list as a `raftoral` command, where there is one"}

    Failure:
      type: object
      required: [type, message, trace]
      properties:
        type: {type: string, description: "Class of the exception"}
        message: {type: [string, "null"]}
        trace: {type: [string, "null"], description: "With causes and lines"}

    RunDetail:
      allOf:
        - {$ref: "#/components/schemas/Run"}
        - type: object
          required: [input, variables, doing]
          properties:
            input: {$ref: "#/components/schemas/Value"}
            result: {$ref: "#/components/schemas/Value", description: "Only of a completed run"}
            failure: {oneOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]}
            problem: {type: [string, "null"], description: "What blocks it at the replica that answered"}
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
              description: What it does or waits for, on each branch
              items: {$ref: "#/components/schemas/Doing"}
            owner: {type: [string, "null"], description: "The node that acts for it, and runs its side effects; null if it has ended"}
            predecessor: {type: [integer, "null"], format: int64, description: "Number of the run that it continues"}
            headers: {type: object, additionalProperties: {type: string}, description: "What it was started with beside its input"}
            unreceived:
              type: array
              description: Names of signals and updates that it was sent and has not received yet, the eldest first
              items: {type: string}
            actions:
              type: array
              description: What people have done to it, by consoles and commands, the eldest first; the newest 100
              items:
                type: object
                required: [at, kind, about, by]
                properties:
                  at: {type: string, format: date-time}
                  kind: {type: string, description: "`signal`, `update`, `cancel`, `terminate` or `restart`"}
                  about: {type: string, description: "The name of the signal or update, or the reason; empty if there is none"}
                  by: {type: string, description: "Who: a certificate's or token's name, or `loopback`"}
            divergences:
              type: array
              description: Nodes on which its code did something else than was recorded, now or earlier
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
            `effect`; `retry`, an effect that failed and will be tried again; `timer`, `signal`, `child`, `condition`, `branches`, `queue`, `worker` and `memory`,
            which it waits for; `compute` and `code`, which it runs; `blocked`, if it cannot go on
        name: {type: string}
        since: {type: [string, "null"], format: date-time}
        until: {type: [string, "null"], format: date-time, description: "When a timer or time-out ends it"}
        node: {type: [string, "null"]}
        attempt: {type: [integer, "null"]}
        lastError: {type: [string, "null"]}
        nextAttemptAt: {type: [string, "null"], format: date-time}
        failingSince: {type: [string, "null"], format: date-time, description: "When the first attempt began, if one has failed"}
        reportedAt: {type: [string, "null"], format: date-time, description: "When the effect reported progress last"}
        reported: {$ref: "#/components/schemas/Value", description: "What it reported then, of one run alone; a text if it is long"}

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

    JournalEntry:
      type: object
      required: [branch, position, time, term, kind, name, value]
      properties:
        branch: {type: string, description: "Empty for the main one; each fork adds `position.child.`"}
        position: {type: integer, format: int64}
        time: {type: string, format: date-time}
        term: {type: integer, format: int64, description: "Of the leader that computed it"}
        kind: {type: string, description: "`assign`, `effect`, …"}
        name: {type: string, description: "Empty where there is none"}
        value: {$ref: "#/components/schemas/Value", description: "A failure's stack trace is a text"}
        key: {type: [string, "null"], description: "As what an attempt of a side effect was known outside; that of the first one names the effect"}
        input: {$ref: "#/components/schemas/Value", description: "With what a side effect was called, if it records that; at its first attempt"}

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
        total: {type: integer, description: "How many there are; more than `bars` if some were left out"}

    Bar:
      type: object
      required: [kind, name, branch, from, to, state]
      properties:
        kind: {type: string, enum: [effect, attempt, timer, signal, branch, child, other]}
        name: {type: string}
        branch: {type: string}
        position: {type: [integer, "null"], format: int64, description: "Where it is recorded; null while it is open"}
        from: {type: string, format: date-time}
        to: {type: [string, "null"], format: date-time, description: "Null while it is open"}
        state: {type: string, enum: [done, failed, open]}
        attempt: {type: [integer, "null"]}
        child: {type: [string, "null"], description: "Id of the child run"}
        detail: {type: [string, "null"], description: "The outcome's or error's beginning"}
        key: {type: [string, "null"], description: "As what a side effect was known outside, the same for all its attempts; of an attempt its own"}
        input: {type: [string, "null"], description: "The beginning of the JSON with which a side effect was called, if it records that"}

    Conversation:
      type: object
      required: [turns, total, tokens, cost]
      properties:
        turns: {type: array, items: {$ref: "#/components/schemas/Turn"}}
        total: {type: integer, description: "How many calls there are; more than `turns` if some were left out"}
        tokens: {$ref: "#/components/schemas/Tokens"}
        cost:
          description: Of all calls whose models have prices, in the currency of the newest; null if none has
          oneOf: [{$ref: "#/components/schemas/Cost"}, {type: "null"}]

    Turn:
      description: One call of a model, with all its attempts
      type: object
      required: [number, branch, position, from, to, state, attempts, model, told, said, tools, tokens, cost, error]
      properties:
        number: {type: integer, description: "From 1"}
        branch: {type: string, description: "Empty for the main one"}
        position: {type: [integer, "null"], format: int64, description: "Where it is recorded; null while it is open"}
        from: {type: string, format: date-time}
        to: {type: [string, "null"], format: date-time, description: "Null while it is open"}
        state: {type: string, enum: [done, failed, open]}
        attempts: {type: integer}
        model: {type: [string, "null"], description: "As the provider calls it; null if it has not answered"}
        told:
          description: What was new to the model, without results of tools that it has asked for. Long texts are cut; empty while it is open
          type: array
          items:
            type: object
            required: [role, text]
            properties:
              role: {type: string, description: "`system`, `user` or `tool`"}
              text: {type: string}
        said: {type: [string, "null"], description: "Null if it has said nothing, or only wants tools to be called. Of an open turn what was heard so far, if its answer is streamed"}
        tools:
          type: array
          items:
            type: object
            required: [id, name, arguments, result]
            properties:
              id: {type: string}
              name: {type: string}
              arguments: {type: string, description: "JSON, the way the model wrote it"}
              result: {type: [string, "null"], description: "What the model was told of it; null if it is not known yet"}
        tokens: {$ref: "#/components/schemas/Tokens"}
        cost: {oneOf: [{$ref: "#/components/schemas/Cost"}, {type: "null"}]}
        error: {type: [string, "null"], description: "Of the last attempt, if none has succeeded"}

    Tokens:
      type: object
      required: [input, output, cacheRead, cacheWritten]
      properties:
        input: {type: integer, format: int64, description: "Those from and for the provider's cache included"}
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
              kind: {type: string, description: "`assign`, or how a list or map was changed"}
              value: {$ref: "#/components/schemas/Value"}
        more: {type: boolean, description: "Whether there are older changes"}

    ReplicaList:
      type: object
      required: [replicas]
      properties:
        replicas: {type: array, items: {$ref: "#/components/schemas/Replica"}}
        command: {type: string, description: "The same as a `raftoral` command"}

    Replica:
      type: object
      required: [node, state]
      properties:
        node: {type: string}
        state: {type: string, enum: [UNREACHABLE, UNKNOWN, ACTIVE, SHADOW, COLD, ASLEEP, BLOCKED, ENDED]}
        position: {type: [integer, "null"], format: int64, description: "How far this replica's main branch is"}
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
        input: {description: "What the workflow takes; null if it is left out"}
        timeoutMs: {type: [integer, "null"], format: int64, minimum: 1, description: "How long the run may take"}
        delayMs: {type: [integer, "null"], format: int64, minimum: 0, description: "How long it waits before its code begins"}
        again: {type: string, enum: [NEVER, IF_FAILED, IF_ENDED], default: NEVER, description: "Whether a new run begins where the last one of this id has ended"}
        signal:
          description: Sent in the same step, whether the run begins or was there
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
        command: {type: string, description: "The same as a `raftoral` command, for a POSIX shell"}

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
        restart:
          type: object
          description: Only in a dry run
          required: [position, kept, again, signals]
          properties:
            position: {type: integer, format: int64, description: "The last one of the main branch that is kept"}
            kept: {type: integer, format: int64, description: "Positions that stay and are not done again"}
            again:
              type: array
              description: Side effects and children after the position, which may be done again; at most 100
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
        action: {type: string, enum: [CANCEL, TERMINATE, RESTART, SIGNAL, RETRY]}
        ids: {type: array, maxItems: 10000, items: {type: string}}
        runs:
          description: The number of the run that is meant of each of the `ids`, in their order. One whose place another run has taken is refused
          type: array
          maxItems: 10000
          items: {type: integer, format: int64, minimum: 1}
        filter: {$ref: "#/components/schemas/BatchFilter"}
        asOf: {type: string, format: date-time, description: "Leave out runs that started later"}
        reason: {type: string, description: "For `CANCEL` and `TERMINATE`"}
        position: {type: [integer, "null"], minimum: 0, description: "For `RESTART`; 0 begins anew. Without it each run does again what failed last"}
        signal: {type: string, description: "The signal's name, for `SIGNAL`"}
        value: {description: "The signal's value"}

    Batch:
      type: object
      required: [batch, action, state, total, done, refused, unknown, left, asOf, by, command]
      properties:
        batch: {type: [string, "null"], description: "Its id; null for a dry run"}
        action: {type: string, enum: [CANCEL, TERMINATE, RESTART, SIGNAL, RETRY]}
        state: {type: string, enum: [PLANNED, RUNNING, FINISHED, STOPPED]}
        total: {type: integer, description: "How many runs it is about"}
        done: {type: integer}
        refused: {type: integer, description: "Certainly not carried out"}
        unknown: {type: integer, description: "No answer in time"}
        left: {type: integer, description: "How many it would deal with if it went on"}
        leftOut: {type: integer, description: "How many workflows match with earlier runs alone, which were restarted, continued or started anew since: they are left alone"}
        asOf: {type: string, format: date-time}
        startedAt: {type: [string, "null"], format: date-time}
        endedAt: {type: [string, "null"], format: date-time}
        by: {type: string, description: "Who asked for it"}
        command: {type: string, description: "The same for a POSIX shell"}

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
        outcome: {type: string, enum: [DONE, REFUSED, UNKNOWN, WAITING]}
        code: {type: [string, "null"], description: "Why, as in `Problem`"}
        detail: {type: [string, "null"]}

    OutcomePage:
      type: object
      required: [outcomes, nextPageToken]
      properties:
        outcomes: {type: array, items: {$ref: "#/components/schemas/Outcome"}}
        nextPageToken: {type: [string, "null"]}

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
        searchable: {type: array, items: {type: string}, description: "What its runs are found by besides their ids"}

    Handler:
      type: object
      required: [name]
      properties:
        name: {type: string}
        value: {$ref: "#/components/schemas/Shape"}

    Shape:
      description: |
        A JSON Schema (2020-12) of what it takes, for a form; null or absent if it is not known. Uses `type`, `properties`,
        `required`, `items`, `additionalProperties`, `enum`, `format`, `oneOf`, `$defs` and `$ref`.
      type: [object, "null"]

    ScheduleStart:
      type: object
      description: Give `cron` with `zone`, or `everyMs`
      required: [type]
      properties:
        type: {type: string}
        input: {description: "Any JSON"}
        cron: {type: string, description: "Five fields: minute, hour, day of month, month, day of week"}
        zone: {type: string, default: UTC}
        everyMs: {type: integer, format: int64, minimum: 1000}
        overlap: {$ref: "#/components/schemas/Overlap"}
        catchUpMs: {type: integer, format: int64, minimum: 1000, default: 3600000}
        headers: {type: object, additionalProperties: {type: string}, description: "Of each run, beside its input"}
        queue: {$ref: "#/components/schemas/QueueEntry"}

    Overlap:
      type: string
      enum: [SKIP, ALLOW, BUFFER_ONE, BUFFER_ALL, CANCEL_OTHER, TERMINATE_OTHER]
      default: SKIP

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
        overlap: {$ref: "#/components/schemas/Overlap"}
        catchUpMs: {type: integer, format: int64}
        headers: {type: object, additionalProperties: {type: string}, description: "Of each run, if there are any"}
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
        revision: {type: string, description: "Stands for what is said here, to change only that"}

    ScheduleList:
      type: object
      required: [schedules]
      properties:
        schedules: {type: array, items: {$ref: "#/components/schemas/Schedule"}}

    QueueEntry:
      description: Where a run waits until there is room for it
      type: object
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 100}
        key: {type: string, maxLength: 256, description: "Whose run it is: keys take turns"}
        priority: {type: integer, minimum: 1, maximum: 9, default: 5, description: "1 goes first"}
        deduplicationKey: {type: string, maxLength: 256, description: "While a run waits under it, another start with the same is refused"}

    QueueLimits:
      type: object
      description: 0 stands for any number
      properties:
        running: {type: integer, minimum: 0, default: 0, description: "At a time"}
        runningPerKey: {type: integer, minimum: 0, default: 0}
        rate: {type: integer, minimum: 0, maximum: 1000000, default: 0, description: "So many begin in a period"}
        periodMs: {type: integer, format: int64, minimum: 1, maximum: 86400000, default: 1000}
        burst: {type: integer, minimum: 1, maximum: 1000000, description: "How many may start at once after an idle period. Defaults to 1 plus the whole number of starts that the rate allows in 50 ms"}
        waiting: {type: integer, format: int64, minimum: 1, default: 1000000}
        keptForMs: {type: integer, format: int64, minimum: 5000, maximum: 86400000, default: 40000, description: "How long the place of a side effect is kept at least if it is interrupted or its node dies"}
        longSleepMs: {type: integer, format: int64, minimum: 0, default: 0, description: "A run that sleeps for so long gives its place back; 0 if none does"}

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
        begun: {type: integer, format: int64, description: "Since it was created"}
        begunPerSecond: {type: number, description: "Over the last ten seconds"}
        oldestAt: {type: [string, "null"], format: date-time, description: "Since when the one waits that waits for longest"}
        revision: {type: string, description: "Stands for its limits, and whether it is paused or drains, to change only that"}
        places: {type: array, items: {$ref: "#/components/schemas/QueuePlace"}, description: "At most 100. Not in lists"}
        waits: {type: array, items: {$ref: "#/components/schemas/QueueWait"}, description: "At most 100, in the order in which they came. Not in lists"}

    QueuePlace:
      type: object
      required: [workflow, run, effect, key, since]
      properties:
        workflow: {type: string}
        run: {type: integer, format: int64}
        effect: {type: string, description: "The side effect that has the place; empty if the run itself has"}
        key: {type: string}
        since: {type: string, format: date-time}

    QueueWait:
      type: object
      required: [workflow, run, effect, key, priority, since]
      properties:
        workflow: {type: string}
        run: {type: integer, format: int64}
        effect: {type: string, description: "The side effect that waits; empty if the run itself does"}
        key: {type: string}
        priority: {type: integer, minimum: 1, maximum: 9, description: "1 goes first"}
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
        times: {type: array, items: {type: string, format: date-time}, description: "Due times in the range; those that have a run already start none"}
