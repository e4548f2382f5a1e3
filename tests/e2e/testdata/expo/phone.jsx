// Stands in for react-native and expo-notifications 58, as far as the guide's app uses them.
import {useSyncExternalStore} from 'react';

const listeners = new Set();
const listen = (listener) => {
  listeners.add(listener);
  return () => listeners.delete(listener);
};

/** What the test reads and changes. */
export const phone = globalThis.phone = {
  state: 'active', tap: null, badge: 9, shown: 1, channels: [], opened: [],
  change(fields) {
    Object.assign(phone, fields);
    for (const listener of [...listeners]) listener(phone.state);
  },
};

export const AppState = {
  get currentState() { return phone.state; },
  addEventListener: (_type, listener) => ({remove: listen(listener)}),
};
export const FlatList = ({data, renderItem}) => <ul>{data.map((item) => <li key={item.id}>{renderItem({item})}</li>)}</ul>;
export const Pressable = ({onPress, children}) => <button onClick={onPress}>{children}</button>;
export const Text = ({style, children}) => <span style={style}>{children}</span>;

export const AndroidImportance = {HIGH: 6};
export const setNotificationChannelAsync = async (id) => { phone.channels.push(id); };
// Android 13 shows no prompt before a channel exists.
export const requestPermissionsAsync = async () => ({granted: phone.channels.length > 0});
export const getExpoPushTokenAsync = async () => ({type: 'expo', data: new URLSearchParams(location.search).get('token')});
export const useLastNotificationResponse = () => useSyncExternalStore(listen, () => phone.tap);
export const clearLastNotificationResponse = () => phone.change({tap: null});
export const dismissAllNotificationsAsync = async () => { phone.shown = 0; };
export const setBadgeCountAsync = async (count) => { phone.badge = count; };
