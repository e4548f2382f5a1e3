import { Component } from 'react';
export type Notification = import('herald-client').Notification;
export type Renderer = (n: Notification) => ReturnType<import('./content.js').Renderer> | import('react').ReactElement | null;
export type Filled = {
    slot: string;
    kind: string;
    n: Notification;
};
/**
 * Runs a renderer for the element.
 *
 * @param {Record<string, Renderer>|undefined} renderers
 * @param {string} kind
 * @param {Notification} n
 */
export declare function render(renderers: Record<string, Renderer> | undefined, kind: string, n: Notification): string | import("./content.js").Content | Node | null | undefined;
/**
 * The JSX of the items and toasts that the element shows now.
 *
 * @param {{element: {current: HTMLElement|null}, renderers: Record<string, Renderer>}} props
 */
export declare function Slots({ element, renderers }: {
    element: {
        current: HTMLElement | null;
    };
    renderers: Record<string, Renderer>;
}): import("react").DetailedReactHTMLElement<{
    slot: string;
    key: string;
}, HTMLElement>[];
export type GuardBase = typeof Component<{
    n: Notification;
    children?: import('react').ReactNode;
}, {
    n?: Notification;
    failed?: boolean;
}>;
