/** The API's types. `build/contract.d.ts` is generated from the OpenAPI document. */
import type { components } from '../../build/contract';

type Schemas = components['schemas'];

export type Activity = Schemas['Activity'];
export type Answered = Schemas['Answered'];
export type Bar = Schemas['Bar'];
export type Batch = Schemas['Batch'];
export type BatchStart = Schemas['BatchStart'];
export type Backfilled = Schemas['Backfilled'];
export type Conversation = Schemas['Conversation'];
export type Cluster = Schemas['Cluster'];
export type Doing = Schemas['Doing'];
export type Done = Schemas['Done'];
export type StepCompleted = Schemas['StepCompleted'];
export type FailingGroup = Schemas['FailingGroup'];
export type Failure = Schemas['Failure'];
export type Handler = Schemas['Handler'];
export type Node = Schemas['Node'];
export type Outcome = Schemas['Outcome'];
export type OutcomePage = Schemas['OutcomePage'];
export type Overlap = Schemas['Overlap'];
export type PausedType = Schemas['PausedType'];
export type PausedTypeList = Schemas['PausedTypeList'];
export type ProblemBody = Schemas['Problem'];
export type Queue = Schemas['Queue'];
export type QueueList = Schemas['QueueList'];
export type Replica = Schemas['Replica'];
export type ReplicaList = Schemas['ReplicaList'];
export type Restarted = Schemas['Restarted'];
export type Run = Schemas['Run'];
export type RunChange = Schemas['RunChange'];
export type RunPage = Schemas['RunPage'];
export type Schedule = Schemas['Schedule'];
export type ScheduleList = Schemas['ScheduleList'];
export type Session = Schemas['Session'];
export type Statistics = Schemas['Statistics'];
export type Status = Schemas['Status'];
export type TaskList = Schemas['TaskList'];
export type Timeline = Schemas['Timeline'];
export type TypeList = Schemas['TypeList'];
export type ValueText = Schemas['ValueText'];
export type WaitingCall = Schemas['WaitingCall'];
export type WorkflowType = Schemas['WorkflowType'];

/** The page requests values as JSON strings, which preserves numeric precision. */
type WithText<T, Key extends keyof T> = Omit<T, Key> & { [K in Key]: ValueText };

export type RunDetail = Omit<Schemas['RunDetail'], 'input' | 'result' | 'variables'> & {
  input: ValueText;
  result?: ValueText;
  variables: { name: string; value: ValueText }[];
};
export type JournalEntry = WithText<Omit<Schemas['JournalEntry'], 'input'>, 'value'> & { input?: ValueText };
export interface JournalPage {
  entries: JournalEntry[];
  nextPageToken: string | null;
}
type Change = Schemas['Variable']['changes'][number];
export type Variable = Omit<Schemas['Variable'], 'value' | 'changes'> & { value: ValueText; changes: WithText<Change, 'value'>[] };
