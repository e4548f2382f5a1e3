// herald-client/server: the SDK for backends. It uses only fetch and WebCrypto.
export {Herald} from './client.js';
export type {
  CountFilter, FailureFilter, InboxFilter, LeaveOptions, OptionsFilter, RecallOptions, ResubscribeOptions, Selection, StatsFilter,
  TimelineFilter, UpdateOptions,
} from './client.js';
export type {DiscardSelection} from './discard.js';
export {HeraldError} from './error.js';
export type {LiveFilter, LiveOptions} from './live.js';
export type {LiveWriter, LiveWriterOptions} from './live-writer.js';
export type {NotifyOptions} from './publish.js';
export type * from './schema.js';
export type {MuteFilter, MuteOptions, Name, RecallFilter, ScheduleKeyOptions, UpdateFilter} from './things.js';
export {userToken} from './token.js';
export type {TokenOptions} from './token.js';
export type {CallOptions, Options} from './transport.js';
export {verifyWebhook} from './webhook.js';
export type {WebhookHeaders, WebhookOptions} from './webhook.js';
