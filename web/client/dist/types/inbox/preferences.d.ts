declare const Base: typeof HTMLElement;
/**
 * `<herald-preferences>` is the ready-made preferences panel. In it, users choose which kinds of notification they get
 * on each channel, pause notifications, set an email schedule and quiet hours, unmute resources, and turn on Web Push.
 *
 * @attr src The address of the gateway, with or without `/ws` at the end. The default is `/ws`.
 * @attr token-url A URL in your app that returns the user's JWT, either as plain text or as `{"token": "…"}`. Without
 *   this attribute, the page's cookies identify the user.
 * @attr channels The channels that have a column in the table, separated by spaces, as in `inbox email`. By default,
 *   the panel shows all available channels, including the custom channels that can reach the user.
 * @attr push The path of the service worker for Web Push. The default is `/herald-sw.js`. Set it to `off` to hide the
 *   Web Push switch.
 * @attr workspace Lets the user switch from their general preferences, on which the panel opens, to their preferences
 *   for this workspace.
 * @attr workspace-name The name to show for that workspace if the gateway doesn't supply a registered name.
 * @attr lang The language of the panel. The default is the page's language.
 * @attr words The URLs of words files, separated by spaces, as in `/words.pl.json /words.cs.json`. The panel loads the
 *   file whose name has the element's language, and uses its texts. A file without a language in its name is used if no
 *   other one matches.
 * @attr text-… Replaces one of the panel's texts, as in `text-title="Notifications"`.
 * @cssprop --herald-accent The accent color.
 * @cssprop --herald-radius How round the corners are. The default is `14px`.
 * @cssprop --herald-font The font, written as for the CSS `font` property.
 * @cssprop --herald-surface The background color, which can be light or dark.
 * @cssprop --herald-ink The color of text.
 * @cssprop --herald-soft The color of secondary text.
 * @cssprop --herald-line The color of borders and dividing lines.
 * @cssprop --herald-hover The background of highlighted rows, such as the row under the pointer.
 * @cssprop --herald-error The color of error messages.
 * @cssprop --herald-badge If you set it, the notice that a change wasn't saved has this color instead of
 *   `--herald-error`.
 * @slot title Replaces the panel's heading.
 * @slot footer Adds content at the end of the panel.
 * @csspart panel The whole panel.
 * @csspart title The panel's heading.
 * @csspart notice,retry The line that says that the panel is loading or has a problem, and its "Try again" button.
 * @csspart error That line while it says that a change wasn't saved.
 * @csspart unsaved The container of the notice that appears when a change fails after the panel was closed or hidden.
 *   It is outside this element, in the inbox or in the page's `body`.
 * @csspart paused,resume The line that says "Paused until …", and its "Resume" button.
 * @csspart pause,pause-title The section for pausing notifications, and the heading that opens it.
 * @csspart pause-summary The list of paused weekdays in that heading.
 * @csspart pause-hint Each explanation in that section.
 * @csspart pause-choices,pause-choice The container of the buttons that start a pause, and each button.
 * @csspart pause-date The field for the date on which the pause ends.
 * @csspart pause-days,pause-day The group of weekdays, and each day.
 * @csspart scopes,scope The choice between "Everywhere" and the current workspace, and each of the two options.
 * @csspart scope-hint In a workspace, the note that notifications without a workspace follow "Everywhere".
 * @csspart scope-title A heading that says that the preferences below it apply to all workspaces.
 * @csspart email-off,email-off-text A banner that explains why the user isn't getting email, and its text.
 * @csspart turn-on The "Turn on" button in that banner.
 * @csspart kinds The table of kinds and channels.
 * @csspart columns,column The table's header row, and each heading in it.
 * @csspart kind,all Each row of the table, and the first row, "All notifications".
 * @csspart kind-label The name of a row's kind.
 * @csspart locked The note in a row that says that the user can't turn off a channel.
 * @csspart origin The note in a row that says "Unsubscribed" or "Changed in this workspace".
 * @csspart reset The button that removes a row's choices for the workspace.
 * @csspart channel Each checkbox in the table.
 * @csspart inherited In a workspace, a checkbox that follows the user's general preferences.
 * @csspart overridden In a workspace, a checkbox that has its own value there.
 * @csspart schedules The section for email schedules.
 * @csspart schedules-title,schedules-hint That section's heading, and each of its explanations.
 * @csspart schedule-row A row in that section, with a label and a menu or time field.
 * @csspart schedule A menu for choosing a schedule.
 * @csspart digest-at,digest-zone The field for the time of daily and weekly digests, and the note that names its time
 *   zone.
 * @csspart exceptions The "Make an exception" button, which shows a menu for each kind.
 * @csspart workspace-notes The list of workspaces in which the user has different preferences.
 * @csspart workspace-note,workspace-note-text Each entry in that list, and its text.
 * @csspart workspace-button Each button in such an entry.
 * @csspart zone The row with the menu for the time zone of digests and paused days. The menu has the part `timezone`.
 * @csspart quiet The section for quiet hours.
 * @csspart quiet-label,quiet-switch The label of the switch for quiet hours, and the switch itself.
 * @csspart quiet-hint The explanation of quiet hours.
 * @csspart quiet-fields The container of the fields for quiet hours.
 * @csspart from,to,timezone The fields for the start, the end and the time zone.
 * @csspart quiet-said The error message that appears if the start and the end are the same.
 * @csspart push The section with the Web Push switch.
 * @csspart push-label,push-switch The switch's label, and the switch itself.
 * @csspart push-said The message that explains why Web Push couldn't be turned on or off.
 * @csspart push-hint The explanation of how the switch relates to the "Browser" column.
 * @csspart mutes The section that lists muted resources.
 * @csspart mutes-title That section's heading.
 * @csspart mutes-hint The note that names the kinds that ignore mutes.
 * @csspart mutes-list,mute The list of muted resources, and each entry in it.
 * @csspart mute-name,mute-date The name of a muted resource, and the date on which it was muted.
 * @csspart unmute The "Unmute" button.
 * @csspart mute-said The error message in an entry that couldn't be unmuted.
 * @csspart mutes-said The message that says that nothing is muted, or that the list couldn't be loaded.
 * @csspart mutes-more The button that loads more entries, or tries again after an error.
 */
export declare class HeraldPreferences extends Base {
    #private;
    static observedAttributes: string[];
    constructor();
    /**
     * The client that the element uses. By default, the element creates its own. To share a client that you have created,
     * assign it to this property. If your client isn't ready yet, assign `null`, and the element waits for it.
     */
    get herald(): import("herald-client").Herald<any> | null | undefined;
    set herald(herald: import("herald-client").Herald<any> | null | undefined);
    /**
     * The options for the client that the element creates. If you change `user`, or change a `token` that is a string,
     * the element creates a new client.
     */
    get options(): import("herald-client").Options;
    set options(options: import("herald-client").Options);
    /**
     * The workspace whose preferences the user can switch to. It reflects the `workspace` attribute.
     */
    get workspace(): string | undefined;
    set workspace(workspace: string | undefined);
    connectedCallback(): void;
    disconnectedCallback(): void;
    /**
     * @param {string} [name]
     * @param {string|null} [was]
     * @param {string|null} [value]
     */
    attributeChangedCallback(name?: string, was?: string | null, value?: string | null): void;
}
export {};
